/** The Fernet keys of the tests' Airflow installations. */
const key = (byte: number): string => `${Buffer.alloc(32, byte).toString('base64url')}=`

export const OLD_KEY: string = key(0x5a)
/**
 * The list of keys that Airflow has in the end: new rows are encrypted with the first, old ones readable with the
 * second.
 */
export const FERNET_KEY: string = `${key(0xa5)},${OLD_KEY}`
