/** Checks whether a hostname or IP address refers to this machine. An IPv6 address may be in brackets, as in a URL. */
export function isLoopbackHost(host: string): boolean {
  return /^(?:localhost|127(?:\.\d+){3}|::1|\[::1\])$/.test(host)
}
