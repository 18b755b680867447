/** A service of the project `trading`. It reads the secret `exchange` from environment variables. */
import { createHmac } from 'node:crypto'

const { EXCHANGE_KEY, EXCHANGE_PASSPHRASE } = process.env
if (!EXCHANGE_KEY || !EXCHANGE_PASSPHRASE) {
  process.stderr.write('Start it with: plenum exec --project trading -- node services/sign-order.mjs\n')
  process.exit(1)
}
const order = process.argv[2] ?? 'BUY 10 AAPL'
const signature = createHmac('sha256', EXCHANGE_PASSPHRASE).update(`${EXCHANGE_KEY} ${order}`).digest('hex')
process.stdout.write(`${order} signed ${signature}\n`)
