/**
 * Checks whether `id` names an S3 access key ID, which is not a secret. `ids` lists all the names that the project's
 * code reads. A name such as `s3_access_key` counts as a key ID only if `ids` also has a matching secret, such as
 * `s3_secret_key`.
 */
export function isKeyId(id: string, ids: ReadonlySet<string> = new Set()): boolean {
  if (/access_key_id$/i.test(id)) return true
  const stem = /^(.*)access_key$/i.exec(id)?.[1]
  if (stem === undefined) return false
  return ['secret_key', 'secret_access_key'].some((end) => ids.has(stem + end) || ids.has(stem + end.toUpperCase()))
}
