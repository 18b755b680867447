/**
 * Messages that explain why Plenum did not edit the code that reads a value. They are shown to the user, who has to
 * change that code manually.
 */
export const REASONS = {
  accepted: 'Not edited: a comment in the code suppresses this finding.',
  syntax: 'Not edited: the file has a syntax error.',
  generated:
    'Not edited: the file is generated, or is one of many nearly identical files. Change the generator instead.',
  form: 'Not edited: the code that reads the value cannot be rewritten safely, for example because the key or default is computed.',
  shape: 'Not edited: the value is needed at parse time. Store it in a file or a regular deployment setting.',
  operator: 'Not edited: the operator argument may not support templates. Read the value inside the task.',
  text: 'Not edited: a template always produces a string, but this code may need another type. Read the value inside the task.',
  rendered:
    'Not edited: the value may contain Jinja, or may be the path of a template file. If the value were read through {{ … }}, Airflow would no longer render that Jinja or file.',
  jinja: 'Not edited: the DAG may use custom template rendering. Read the value inside the task.',
  assigned:
    'Not edited: the Python variable is assigned more than once, or its assignment is conditional or shares a line with other code.',
  exported:
    'Not edited: other code may use this Python variable. Turn it into a function and call the function inside the tasks.',
  unused:
    'Not edited: the value is never used. Delete the code that reads it, unless that code is meant to check that the value exists.',
  outside:
    'Not edited: this function may run outside an Airflow task. For example, it may run at parse time, in a script or test, or in another Python environment.',
  shared: 'Not edited: several calls share the same object and may modify it.',
  caught:
    'Not edited: the code catches the error for a missing value, and the edited code would raise a different error.',
  written: 'Not edited: the project also sets this value, so moving the code that reads it could change the result.',
  child: 'Not edited: a library or another program may read the same environment variable.',
  value: 'Not edited: no value was found to store in Vault.',
  taken: 'Not edited: the id that this value would get in Vault is already in use.',
  elsewhere:
    'Not edited: other code, which cannot be edited, uses a value with the same name. Editing only this code would leave two copies of the secret that could get out of sync.',
  replaced:
    'Not edited: other code may rely on this environment variable. Change that code to look up the connection or value through Airflow.',
  broken: 'Not edited: the edit would cause a syntax error.',
} as const

export type Reason = keyof typeof REASONS
