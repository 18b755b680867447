/** Why a read stays as it is, in words for the person who has to change it. */
export const REASONS = {
  accepted: 'A comment accepts the read as it is.',
  syntax: 'The file has a syntax error.',
  generated: 'The file is generated, or one of many that differ in names alone. Change what makes them.',
  form: 'The read has a form for which no edit is known to be safe, such as a key or default that is computed.',
  shape: 'The value is needed while the file loads. Keep it in a file or a plain setting of the deployment.',
  operator: 'The argument is not known to be rendered as a template. Read the value inside the task.',
  text: 'A template gives text, and here the value may be something else. Read it inside the task.',
  rendered: 'The value may be, or name, a template that Airflow renders. A second template would prevent that.',
  jinja: 'The DAG may render templates in its own way. Read the value inside the task.',
  assigned: 'The name is assigned more than once, under a condition, or in a line with other code.',
  exported: 'Other code may use the name. Make it a function, and call that inside the tasks.',
  unused: 'Nothing uses the value. Delete the read if it is not meant as a check.',
  outside: 'The function may run outside of a task: while a file loads, or in a script, test or other Python.',
  shared: 'Several calls share one object and may change it.',
  caught: 'The code catches a missing value, and Airflow would raise another error for it.',
  written: 'The project also writes this value, so the time and place of the read matter.',
  child: 'A library or another program may read the same name from the environment.',
  value: 'No value was found that could go into Vault.',
  taken: 'The id that the value would get belongs to something else.',
  elsewhere: 'The name also stands in a place that cannot be edited, and two copies of a secret drift apart.',
  replaced: 'Other code may rely on this entry of the environment. Name the connection or value where it is used.',
  broken: 'The edited file would not parse.',
} as const

export type Reason = keyof typeof REASONS
