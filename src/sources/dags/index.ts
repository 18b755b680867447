/** Statically analyzes DAG code: Python, Jinja and DAGs written in YAML. */
export type { AlertUse, CodeFile, CodeMount, DagFacts, Launch, ReadCodeOptions, TaskPython, Use } from './facts.ts'
export { pythonParser } from './parser.ts'
export { connectionTypeOf, fallsBackToMachineIdentity, suggestsSecret, objectOfName } from './names.ts'
export { isCodeFile, readDagCode } from './read.ts'
