/** Stands for a field's name in an environment variable that has its whole entry as a URL. */
export const WHOLE_URL = 'whole URL'
