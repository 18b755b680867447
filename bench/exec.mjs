/** Measures the startup time that `plenum exec` adds on the embedded server, compared with starting Node alone. */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const PLENUM = [process.execPath, join(import.meta.dirname, '../bin/plenum.js')]
const AFTER_EDIT = 'exec, first start after an edit of plenum.yaml'

export async function exec({ quick, objects = 10, print }) {
  const cwd = mkdtempSync(join(tmpdir(), 'plenum-bench-exec-'))
  const options = { cwd, env: { PATH: process.env.PATH, HOME: cwd } }
  const run = ([program, ...args]) => execFileSync(program, args, options)
  /** Returns the median times until the program's first output and until it exits. */
  const medians = async ([program, ...args], isEdited = false) => {
    const [starts, ends] = [[], []]
    while (ends.length < (quick ? 5 : 25)) {
      if (isEdited) utimesSync(join(cwd, 'plenum.yaml'), new Date(), new Date())
      const began = performance.now()
      const child = spawn(program, args, options)
      child.stdout.once('data', () => starts.push(performance.now() - began))
      const [status] = await once(child, 'close')
      if (status !== 0) throw new Error(`${args.join(' ')} exited with status ${status}`)
      ends.push(performance.now() - began)
    }
    return [starts, ends].map((times) => times.toSorted((a, b) => a - b)[times.length >> 1])
  }
  const secrets = Array.from(
    { length: objects },
    (_, index) => `      s${index}: { key: { generate: { length: 32 } } }\n`,
  )
  writeFileSync(
    join(cwd, 'plenum.yaml'),
    `version: 1\nhub: bench\nairflow: { version: "3.3", provider: "4.8" }\nenvironments:\n  dev: { vault: embedded }\nprojects:\n  app:\n    secrets:\n${secrets.join('')}`,
  )
  try {
    run([...PLENUM, 'up', '--detach', '--port', '0', '-q'])
    const bare = await medians(['echo'])
    print(`\n| a program with ${objects} secrets | added startup time, ms | added total time, ms |\n|---|---|---|`)
    for (const [name, before] of Object.entries({
      'Node alone': [process.execPath, '-p', '1'],
      'exec --project': [...PLENUM, 'exec', '--project', 'app', '--'],
      'exec --credentials': [...PLENUM, 'exec', '--credentials', '.plenum/credentials/dev/project-app', '--'],
      'exec, the only project': [...PLENUM, 'exec', '--'],
      [AFTER_EDIT]: [...PLENUM, 'exec', '--'],
    })) {
      const times = await medians([...before, 'echo'], name === AFTER_EDIT)
      print(`| ${name} | ${times.map((time, at) => (time - bare[at]).toFixed(0)).join(' | ')} |`)
    }
  } finally {
    run([...PLENUM, 'down', '-q'])
    rmSync(cwd, { recursive: true })
  }
}
