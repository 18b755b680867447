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
  TokenEntry,
  WrapInfo,
} from './logical.ts'
export { isKeyPath, NAME, type PathParameters, type Route, router } from './routes.ts'
