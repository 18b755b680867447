import { rekeyCases } from '../support/rekey.helper.ts'

rekeyCases('openbao')
