import { describe } from 'vitest'
import { rekeyCases } from '../support/rekey.helper.ts'

describe.for(['shamir', 'static'] as const)('with the %s seal', (seal) => rekeyCases('openbao', seal))
