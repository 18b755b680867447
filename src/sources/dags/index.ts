/** Reads DAG code without running it: Python, Jinja and DAGs written in YAML. */
export type { CodeFile, CodePlace, DagFacts, Leak, OwnClient, Use } from './facts.ts'
export { type Node, type ParsePython, pythonParser } from './parser.ts'
export { connectionTypeOf, fallsBackOnMachine, namesSecret, objectOfName } from './names.ts'
export { isCodeFile, readDagCode } from './read.ts'
