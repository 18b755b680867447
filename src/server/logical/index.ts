export { type Description, type Field, type Fields, type FieldType, PAGE_FIELDS } from './declared-fields.ts'
export {
  badWrappingToken,
  internalError,
  invalidCredentials,
  invalidRequest,
  LogicalError,
  type LoginFailureReason,
  permissionDenied,
  unsupportedOperation,
  unsupportedPath,
  upgrading,
} from './errors.ts'
export type {
  ByteStream,
  AuthBlock,
  AuthGrant,
  Backend,
  JsonObject,
  JsonValue,
  LoginName,
  LogicalRequest,
  LogicalResponse,
  Operation,
  PathShape,
  TokenEntry,
  WrapInfo,
} from './logical.ts'
export { declaredNames, parameterWarnings, appendWarnings } from './parameter-warnings.ts'
export { pathTemplates } from './path-templates.ts'
export { isKeyPath, NAME, type PathParameters, type Route, router } from './routes.ts'
