/** Gives every property test the same inputs in each run. `PLENUM_SEED` chooses others. */
import fc from 'fast-check'

fc.configureGlobal({ seed: Number(process.env['PLENUM_SEED'] ?? 1) })
