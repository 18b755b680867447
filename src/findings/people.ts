/** Serving the web page, and giving people access. */
export const PEOPLE = {
  'ui-needs-tls': {
    happened: 'the page would be served, or a link would lead to it, in plain HTTP beyond this machine',
    mend: 'serve it with `--tls-cert`, `--tls-key` and an https `--url` ([people.md](people.md))',
  },
  'ui-not-built': {
    happened: 'this installation lacks the files of the web page',
    mend: 'run `npm run build` in a clone; otherwise install Plenum again',
  },
} as const
