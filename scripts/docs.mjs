/** Writes the tables in `docs/errors.md` and `docs/doctor-rules.md`, from the catalogue of codes in `src/base/findings`. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { build, root } from './setup.mjs'

build()
const { withTables } = await import(pathToFileURL(join(root, 'dist/base/findings/tables.js')).href)
const page = join(root, 'docs/errors.md')
writeFileSync(page, withTables(readFileSync(page, 'utf8')))
const { rulesPage } = await import(pathToFileURL(join(root, 'dist/features/doctor/model/rules-page.js')).href)
writeFileSync(join(root, 'docs/doctor-rules.md'), rulesPage())
