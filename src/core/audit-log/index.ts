/** Reads the audit files of the embedded server, HashiCorp Vault and OpenBao. */
export { type AuditLog, findLogs } from './files.ts'
export { lossesOf } from './losses.ts'
export { type AuditPosition, readAuditLogs } from './read.ts'
export { type AuditCaller, type AuditRecord, isOfNamespace, PROBE } from './record.ts'
