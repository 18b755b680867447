import { SNOWFLAKE_PASSWORD, snowflakeKeyAdvice } from '../../../../airflow/snowflake.ts'
import { noteInSample } from '../places.ts'
import type { Rule } from '../rule.ts'

export const snowflakePasswordLogin: Rule = {
  code: 'snowflake-password-login',
  level: 'warning',
  *check({ definitions }) {
    for (const { id, at, store, isSnowflakePassword } of definitions)
      if (isSnowflakePassword === true)
        yield {
          at,
          id,
          text: `${id} ${SNOWFLAKE_PASSWORD}`,
          hint: `${store === 'hub' || store === 'vault' ? '' : 'import the connection first; '}${snowflakeKeyAdvice('ID')}`,
          level: typeof at === 'string' ? undefined : noteInSample(at),
        }
  },
}
