export type { AuditEnvironment } from './audit-devices.ts'
export { type Core, createCore, type InitializeOptions } from './core.ts'
export type { Report, ServerEvent } from './events.ts'
export { type CoreMethod, type CoreReply, type CoreRequest, takesUpload } from './request.ts'
