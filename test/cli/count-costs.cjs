/** Preloaded into the built command. Writes what it loaded, read, sent and started to the file in COSTS_FILE. */
const { subscribe } = require('node:diagnostics_channel')
const { writeFileSync } = require('node:fs')
const v8 = require('node:v8')
const vm = require('node:vm')

const counts = { modules: 0, pages: 0, requests: 0, processes: 0 }
const { COSTS_FILE } = process.env
// Only the command itself is measured.
delete process.env.NODE_OPTIONS

vm.Script = class extends vm.Script {
  constructor(source, options) {
    super(source, options)
    counts.modules += 1
  }
}
const { deserialize } = v8
v8.deserialize = (bytes) => {
  const record = deserialize(bytes)
  if (record[0]?.fields instanceof Map) counts.pages += 1
  return record
}
subscribe('undici:request:create', () => (counts.requests += 1))
subscribe('child_process', () => (counts.processes += 1))

process.on('exit', () => {
  counts.modules += Object.keys(require.cache).filter((file) => file.includes('node_modules')).length
  writeFileSync(COSTS_FILE, JSON.stringify(counts))
})
