/**
 * `npm run build`. npm also runs this file as the `prepare` script: when it packs this folder, installs it from git or,
 * before npm 12, links it.
 */
import { build, checkNode } from './setup.mjs'

// `npm install --global` with a git URL does not work before npm 12: npm builds in a temporary clone, but the
// `--global` of the outer command also applies there. So the installed command would link to that clone, which npm
// then deletes. `_PACOTE_NO_PREPARE_` is only set while npm prepares a package from git. See
// docs/decisions/0014-built-where-it-is-installed.md.
if (process.env._PACOTE_NO_PREPARE_ !== undefined && process.env.npm_config_global === 'true') {
  process.stderr.write(
    'this npm cannot install plenum globally from git: run `npm pack` with the same URL, then `npm install --global` with the tarball\n',
  )
  process.exit(1)
}

checkNode()
build()
