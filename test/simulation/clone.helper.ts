/** A checkout with a real git repository, which is its own `origin`. The other checkouts avoid the cost of git. */
import { execFileSync } from 'node:child_process'
import { Checkout } from './checkout.helper.ts'
import type { Declaration } from './hub.helper.ts'

export class Clone extends Checkout {
  /** Adds a commit to main, checks it out and returns its ID. */
  commit(declaration: Declaration): string {
    if (this.read('.git/HEAD') === '') {
      this.#git('init', '--template=', '--initial-branch=main')
      this.#git('remote', 'add', 'origin', '.')
      this.#git('add', 'plenum.yaml')
    } else if (!this.read('.git/HEAD').startsWith('ref:')) this.switchTo('main')
    this.declaration = declaration
    this.#git('commit', '--all', '--allow-empty', '--message=Edit plenum.yaml')
    return this.#git('rev-parse', 'HEAD')
  }

  switchTo(revision: string): void {
    this.#git('checkout', '--force', revision)
  }

  #git(...words: string[]): string {
    const date = new Date().toISOString()
    const env = { PATH: process.env['PATH'], GIT_CONFIG_NOSYSTEM: '1', GIT_AUTHOR_DATE: date, GIT_COMMITTER_DATE: date }
    const settings = [`user.name=${this.name}`, `user.email=${this.name}@hub.test`, 'maintenance.auto=false']
    const args = [...settings.flatMap((setting) => ['-c', setting]), ...words]
    return execFileSync('git', args, { cwd: this.folder, env, encoding: 'utf8', stdio: 'pipe' }).trim()
  }
}
