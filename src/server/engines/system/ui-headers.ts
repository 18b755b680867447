/** `sys/config/ui/headers`: custom response headers for Vault's UI. This server has no UI, so none are stored. */
import { invalidRequest, type Route } from '../../logical/index.ts'

export const uiHeaderRoutes: readonly Route[] = [
  {
    pattern: /config\/ui\/headers\/?/,
    about: 'Lists the custom UI headers. Always empty, because this server has no UI.',
    fields: {},
    operations: { list: () => ({ kind: 'list', keys: [] }) },
  },
  {
    pattern: /config\/ui\/headers\/(?<header>[^/]+)/,
    about: 'Manages a custom UI header. Writes are rejected, because this server has no UI.',
    fields: { header: { type: 'string', in: 'path', about: 'The name of the header.' } },
    operations: {
      read: () => ({ kind: 'none' }),
      update: () => {
        throw invalidRequest('cannot set a UI header: this server has no UI')
      },
      delete: () => ({ kind: 'none' }),
    },
  },
]
