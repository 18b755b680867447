/** Finds the keys inside URLs: user info, query parameters and a webhook's token. Pure. */
import { findSecrets, isSecretHost } from '../../../airflow/detect/index.ts'
import { unquote } from '../../../airflow/python-url.ts'

const URLS = /\b(\w{1,32}:\/\/)(?:([^\s"/?#]*)@)?([^\s"/?#;]*)([^\s"?#;]*)([^\s"]*)/g

/** Returns the keys as they are written. With `mayGuess`, a part that only looks random counts, although it may be an ID. */
export function urlKeys(text: string, mayGuess: boolean): string[] {
  const hasKey = (url: string): boolean => (mayGuess ? isSecretHost(url) : findSecrets('host', url).length > 0)
  return [...text.matchAll(URLS)].flatMap(([url, scheme = '', user = '', server, path = '', query = '']) => {
    const keys = [
      /:(.+)/.exec(user)?.[1] ?? (/^http/i.test(scheme) ? user.replace(':', '') : ''),
      ...path.split('/').filter((part) => hasKey(`${scheme}${server}${path}`) && isSecretHost(`host/${part}`)),
      ...[...query.matchAll(/[?&;#]([^?&;#=]+)=([^&;#]+)/g)].flatMap(([, name = '', value = '']) =>
        hasKey(`https://host/?${name}=${value}`) || findSecrets(name, unquote(value)).length > 0 ? value : [],
      ),
    ].filter((key) => key !== '')
    return keys.length === 0 && hasKey(url) ? path + query || url : keys
  })
}
