/**
 * Resolves the names in one Python file. A name resolves to its import only if nothing else in the file binds the name.
 * The rule is strict because the result is used to edit code, where a mistake could break a DAG.
 */
import type { CodeFile } from '../facts.ts'
import type { Node } from '../parser.ts'
import { field, parentAs, partsOf } from './tree.ts'

interface Import {
  /** The local name, or `*` for a wildcard import. */
  readonly local: string
  readonly dotted: string
  readonly statement: Node
}

export interface Module extends CodeFile {
  readonly root: Node
  readonly imports: readonly Import[]
  /** Returns every identifier with this name, including attributes and keyword arguments. */
  spelled(name: string): readonly Node[]
}

const BINDS_ALL =
  /^(?:\w*pattern\w*|\w*parameters|typed_parameter|(?:global|nonlocal|delete)_statement|dotted_name|aliased_import)$/
const BINDS_LEFT = /^(?:\w*assignment|for_statement|for_in_clause)$/
const BINDS_NAME = /^(?:\w+_definition|\w*default_parameter|named_expression)$/
const GROUPS = /^(?:expression_list|tuple|list|parenthesized_expression)$/

export function moduleOf({ path, text }: CodeFile, root: Node): Module {
  const identifiers = new Map<string, Node[]>()
  for (const node of root.descendantsOfType('identifier')) {
    const same = identifiers.get(node.text) ?? []
    same.push(node)
    identifiers.set(node.text, same)
  }
  const imports = root
    .descendantsOfType(['import_statement', 'import_from_statement', 'future_import_statement'])
    .flatMap((statement) => importsOf(path, statement))
  return { path, text, root, imports, spelled: (name) => identifiers.get(name) ?? [] }
}

function importsOf(path: string, statement: Node): Import[] {
  const written = field(statement, 'module_name')?.text
  const from = written?.replace(/^\.+$/, (dots) => path.split('/').at(-1 - dots.length) ?? '')
  if (statement.lastNamedChild?.type === 'wildcard_import') return [{ local: '*', dotted: `${from}.*`, statement }]
  return statement.childrenForFieldName('name').map((part) => {
    const alias = field(part, 'alias')?.text
    const name = field(part, 'name')?.text ?? part.text.replace(/\..*/, '')
    return { local: alias ?? name, dotted: from === undefined ? name : `${from}.${name}`, statement }
  })
}

/** Checks whether the node is the target of an assignment, deletion or declaration. */
export function isBound(node: Node): boolean {
  const { parent } = node
  if (parent === null) return false
  if (GROUPS.test(parent.type)) return isBound(parent)
  if (BINDS_LEFT.test(parent.type)) return field(parent, 'left')?.id === node.id
  if (BINDS_NAME.test(parent.type)) return field(parent, 'name')?.id === node.id
  return parent.type !== 'as_pattern' && BINDS_ALL.test(parent.type)
}

const isInImport = ({ parent }: Node): boolean => /import/.test(`${parent?.type} ${parent?.parent?.type}`)

/** Returns the identifiers that refer to the variable `name`, excluding imports. */
export const mentionsOf = (module: Module, name: string): Node[] =>
  module
    .spelled(name)
    .filter((node) => !parentAs(node, 'attribute', 'attribute') && !parentAs(node, 'keyword_argument', 'name'))
    .filter((node) => !isInImport(node))

const meanings = new WeakMap<Module, Map<string, string>>()

/**
 * Resolves an expression to its dotted import path, such as `airflow.models.Variable.get` for `V.get`. Returns an empty
 * string if the name is not imported.
 */
export function fullName(module: Module, node: Node | undefined): string {
  if (node?.type === 'attribute') {
    const owner = fullName(module, field(node, 'object'))
    return owner && `${owner}.${field(node, 'attribute')?.text}`
  }
  if (node?.type !== 'identifier') return ''
  const known = meanings.get(module) ?? new Map<string, string>()
  const meaning = known.get(node.text) ?? meaningOf(module, node.text)
  meanings.set(module, known.set(node.text, meaning))
  return meaning
}

function meaningOf(module: Module, name: string): string {
  const [first, ...others] = module.imports.filter(({ local }) => local === name).map(({ dotted }) => dotted)
  if (first === undefined || mentionsOf(module, name).some(isBound)) return ''
  // All imports of the name must agree. Imports from different Airflow modules are accepted, because code that supports
  // both Airflow 2 and 3 imports the same class from two places.
  const agree = others.every((other) => other === first || [first, other].every((one) => one.startsWith('airflow.')))
  return agree ? first : ''
}

/**
 * Returns the names of a definition's decorators without their module, such as `task.branch`. Decorators that are not
 * from Airflow are returned as empty strings.
 */
export const decoratorsOf = (module: Module, definition: Node): string[] =>
  partsOf(parentAs(definition, 'decorated_definition', 'definition'))
    .filter(({ type }) => type === 'decorator')
    .map((decorator) => {
      const [written] = partsOf(decorator)
      const [head, ...rest] = (field(written, 'function') ?? written)?.text.split('.') ?? []
      // Use the import even if the file later reassigns the name. `dag = my_dag()` and `for task in …` are common, and
      // do not affect earlier `@dag` and `@task` decorators.
      const dotted = [module.imports.find(({ local }) => local === head)?.dotted, ...rest].join('.')
      return /^airflow\.(?:decorators|sdk|models\.dag)\.(.+)/.exec(dotted)?.[1] ?? ''
    })

export const buildsDag = (module: Module, scope: Node): boolean =>
  decoratorsOf(module, scope).some((name) => name === 'dag' || name === 'task_group')
