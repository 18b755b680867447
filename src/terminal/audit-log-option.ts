/** The option of every command that reads audit logs. Its values go to `findAuditLogs`. */
import type { Option } from 'commander'
import { several } from './arguments.ts'

export const auditLogOption = (): Option =>
  several('--audit-log <path>', "a node's audit file or its folder; rotated files beside it are read too")
