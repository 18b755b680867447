/** The Fernet keys of the tests' Airflow installations. */
const key = (byte: number): string => `${Buffer.alloc(32, byte).toString('base64url')}=`

export const OLD_KEY: string = key(0x5a)
/** Airflow's final list of keys. The first key encrypts new rows, and the second decrypts old rows. */
export const FERNET_KEY: string = `${key(0xa5)},${OLD_KEY}`
