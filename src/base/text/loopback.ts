/** Whether a host's name or address means this machine. An IPv6 address may have the brackets of a URL. */
export function isLoopbackHost(host: string): boolean {
  return /^(?:localhost|127(?:\.\d+){3}|::1|\[::1\])$/.test(host)
}
