/** The rules that check DAG code, most severe first. */
import type { Rule } from '../rule.ts'
import { connectionKeptAsLooseValues } from './connection-kept-as-loose-values.ts'
import { connectionUsedButNotDefined } from './connection-used-but-not-defined.ts'
import { dagReplacesConnectionInEnvironment } from './dag-replaces-connection-in-environment.ts'
import { ownSecretClient } from './own-secret-client.ts'
import { secretReadFromEnvironment } from './secret-read-from-environment.ts'
import { secretStoredInDagRecord } from './secret-stored-in-dag-record.ts'
import { secretVariableShownInPlaintext } from './secret-variable-shown-in-clear.ts'
import { secretWrittenToLog } from './secret-written-to-log.ts'
import { taskReturnsSecret } from './task-returns-secret.ts'
import { dagReadsAtParseTime } from './dag-reads-at-parse-time.ts'

export const DAG_RULES: readonly Rule[] = [
  secretStoredInDagRecord,
  taskReturnsSecret,
  secretWrittenToLog,
  dagReplacesConnectionInEnvironment,
  dagReadsAtParseTime({ code: 'dag-reads-variable-at-parse-time', kind: 'variable' }),
  dagReadsAtParseTime({ code: 'dag-reads-connection-at-parse-time', kind: 'connection' }),
  secretVariableShownInPlaintext,
  connectionUsedButNotDefined,
  secretReadFromEnvironment,
  connectionKeptAsLooseValues,
  ownSecretClient,
]
