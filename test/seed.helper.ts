/** Gives every property test the same inputs in each run. Set `PLENUM_SEED` for different inputs. */
import * as fc from 'fast-check'

fc.configureGlobal({ seed: Number(process.env['PLENUM_SEED'] ?? 1) })
