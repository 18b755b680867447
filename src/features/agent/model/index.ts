/**
 * A Vault address for one role that outlasts an outage. A request passes `requests.ts` (what is allowed), `cache.ts`
 * (what is known, and when to ask) and `upstream.ts` (Vault). `store.ts` encrypts what is known for the next start.
 */
export { AGENT_FILE, type AgentFile, parseAgentFile } from '../../../core/credentials/agent-file.ts'
export { Keeper, type KeeperEvent, type Kept } from './cache.ts'
export { answer } from './requests.ts'
export { type Moment, openStore, sealStore, storeKey } from './store.ts'
export { openUpstream } from './upstream.ts'
