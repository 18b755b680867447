/** A pipeline on a runner of one's own: the operator pushes, and a job applies a fresh clone. */
import { parseDocument } from 'yaml'
import type { Host, Ran } from './hosts.helper.ts'

const USER = 'runner'

const JOB = `rm -rf job
  git clone --quiet hub.git job
  cd job
  set -a; . ~/secrets; set +a
  CI=true CI_COMMIT_BRANCH=main plenum ci apply -e prod --approle`

export const NEW_CONNECTION = { conn_type: 'http', host: 'api.example.com', password: { generate: {} } }

export interface Pipeline {
  /** Pushes changes under `projects`, and runs the job. Keys are paths such as `shop.variables.a`; `undefined` removes. */
  commit(this: void, changes: Record<string, unknown>): Promise<Ran>
  /** Runs the job again. */
  rerun(this: void): Promise<Ran>
}

/** The job gets the values of the hub's `env` references as variables, but no login. */
export async function setUpPipeline(laptop: Host, runner: Host, inviteOptions: string = ''): Promise<Pipeline> {
  await runner.run(`useradd --create-home --shell /bin/bash ${USER}
    install -D /root/operator-key.pub ~${USER}/.ssh/authorized_keys`)
  await runner.run('git init --quiet --bare --initial-branch main hub.git', { user: USER })
  await laptop.run(`scp -q .env ${USER}@${runner.name}:secrets
    git config user.name Operator
    git config user.email operator@example.com
    git branch --move main
    git remote add origin ${USER}@${runner.name}:hub.git
    plenum credentials invite ci -e prod --host ${runner.name} ${inviteOptions} |
      ssh root@${runner.name} plenum credentials join --yes --user ${USER}`)
  const rerun = () => runner.attempt(JOB, { user: USER })
  return {
    rerun,
    async commit(changes) {
      const hub = parseDocument((await laptop.run('cat plenum.yaml')).stdout)
      for (const [key, value] of Object.entries(changes)) {
        const path = ['projects', ...key.split('.')]
        if (value === undefined) hub.deleteIn(path)
        else hub.setIn(path, value)
      }
      const push = `cat >plenum.yaml
        git add --all
        git commit --quiet --message 'Change the projects'
        git push --quiet origin main`
      await laptop.run(push, { stdin: hub.toString() })
      return rerun()
    },
  }
}
