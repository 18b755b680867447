/** The parts of `plenum monitor` that other commands use. */
export { offerSettings } from './settings.ts'
