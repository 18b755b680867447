/** Writes the generated parts of `docs/reference`: the commands, the doctor rules and the tables of error codes. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { build, root } from './setup.mjs'

build()
const load = (module) => import(pathToFileURL(join(root, 'dist', module)).href)
const page = (name) => join(root, 'docs/reference', name)

const { withTables } = await load('base/findings/tables.js')
writeFileSync(page('errors.md'), withTables(readFileSync(page('errors.md'), 'utf8')))
const { rulesPage } = await load('features/doctor/model/rules-page.js')
writeFileSync(page('doctor-rules.md'), rulesPage())
const { commandsPage } = await load('cli/reference.js')
writeFileSync(page('commands.md'), commandsPage())
