/**
 * The script that runs inside the sandbox, where Plenum's own files are not visible. It bridges the sandbox's two Unix
 * sockets to loopback ports and starts the server. The server cannot simply listen on a Unix socket, because the
 * credentials stored in a backup are accepted only from 127.0.0.1.
 */
export const BRIDGE = `
const net = require('node:net'), { pipeline } = require('node:stream')
const [port, program, ...args] = process.argv.slice(1)
const to = (target) => net.createServer({ noDelay: true }, (one) => pipeline(one, net.connect(target), one, () => {}))
require('node:fs').rmSync('api.sock', { force: true })
to({ host: '127.0.0.1', port: Number(port), noDelay: true }).listen('api.sock', () =>
  to({ path: 'seal.sock' }).listen(Number(port) + 2, '127.0.0.1', () =>
    require('node:child_process').spawn(program, args, { stdio: 'inherit' }).on('exit', (status) => process.exit(status ?? 1))))
`
