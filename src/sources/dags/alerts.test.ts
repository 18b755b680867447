import { expect, it } from 'vitest'
import { readDagCode } from './read.ts'

const HELPERS = `def page(conn_id, text=""):
    BaseHook.get_connection(conn_id)
def by_default(context, conn_id="usual"):
    page(conn_id)
`

async function alertsIn(text: string): Promise<string> {
  const files = { 'dags/a.py': `from bells import *\n${text}`, 'dags/bells.py': HELPERS }
  const { alerts } = await readDagCode(Object.entries(files).map(([path, own]) => ({ path, text: own })))
  return [...new Set(alerts.map(({ kind, id }) => (kind === 'connection' ? id : `${kind} ${id}`.trim())))].join(', ')
}

it.each([
  ['DAG("a", on_failure_callback=lambda _: page("a"), on_success_callback=lambda _: page("b"))', 'a'],
  ['more = {"on_failure_callback": [lambda _: page("a"), None]}\nDAG("a", **more)\npage("b")', 'a'],
  ['args = {}\nargs["on_retry_callback"] = by_default', 'usual'],
  ['t.on_failure_callback = functools.partial(by_default, conn_id="a")', 'a'],
  ['Op(on_failure_callback=partial(by_default))', 'usual'],
  ['def make(to):\n    def send(_):\n        page(to)\n    return send\nOp(on_failure_callback=make("a"))', 'a'],
  ['class P(BaseNotifier):\n    def notify(self, c):\n        page("a")\nOp(on_failure_callback=P())', 'a'],
  [
    'class P(BaseNotifier):\n    def __init__(self, conn_id="b"):\n        self.conn_id = conn_id\n    def notify(self, c):\n        page(self.conn_id)\nOp(on_failure_callback=[P("a"), P()])',
    'a, b',
  ],
  ['class P(SlackNotifier):\n    pass\nOp(on_failure_callback=P(text="x"))', 'slack_default'],
  ['Op(on_failure_callback=[SlackNotifier(slack_conn_id="a"), send_smtp_notification(to="b")])', 'a, smtp_default'],
  ['Op(on_failure_callback=[DiscordNotifier(), SnsNotifier()])', 'discord_webhook_default, aws_default'],
  ['def f(c):\n    SlackWebhookOperator(task_id="x", http_conn_id="a").execute(c)\nOp(on_failure_callback=f)', 'a'],
  ['def f(c):\n    SlackHook().call("x")\n    f(c)\nOp(on_failure_callback=f)', 'slack_default'],
  ['def f(c):\n    print(c)\nOp(on_failure_callback=f)', ''],
  ['def build(on_failure_callback=None):\n    DAG("a", on_failure_callback=on_failure_callback)', ''],
  ['Op(on_failure_callback=lambda c: page(c["params"]["to"]))', '*'],
  ['Op(on_failure_callback=SlackNotifier(slack_conn_id=choose()))', '*'],
  ['from elsewhere import ring\nOp(on_failure_callback=ring)', '*'],
  ['Op(on_failure_callback=lambda _: post(Variable.get("hook")))', 'variable hook'],
  ['Op(on_failure_callback=lambda _: send_email("a", "b", "c"))', 'email'],
  ['DAG("a", default_args={"email": ["a@example.com"]})', 'email'],
  ['DAG("a", default_args={"email": ["a@example.com"], "email_on_failure": False})\nuser = {"email": "b"}', ''],
])('%j', async (text, found) => {
  expect(await alertsIn(text)).toBe(found)
})
