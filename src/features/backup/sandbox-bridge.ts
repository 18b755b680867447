/**
 * The script that starts the temporary server inside the sandbox. It is inlined because Plenum's files are not visible
 * there.
 *
 * The script also bridges the sandbox's two Unix sockets to loopback ports. The server needs a TCP port, because the
 * credentials stored in a backup work only from 127.0.0.1.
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
