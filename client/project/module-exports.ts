// Reads what a module exports, without running it: the form of its handlers, and its literal `config`.

import type { AnyNode, Program } from 'acorn'
import { Fault } from '../../base/fault.ts'
import { readTextFile } from '../../base/io/file.ts'
import { withoutTypes } from '../../content/io/bundle-functions.ts'

export interface ModuleExports {
  readonly names: ReadonlySet<string>
  readonly imports: readonly string[]
  readonly isDefaultFunction: boolean
  /** Members of the default export that are visible in its source. */
  readonly defaultMembers: readonly string[]
  /** Returns the value of an export that is a literal. The parts that are computed are `computed`. */
  valueOf(name: string): unknown
  /** Works like `valueOf`, for a property of the default export. */
  defaultValueOf(name: string): unknown
}

export const computed = Symbol('computed')

const calledHandlers = ['fetch', 'scheduled']

/** `shown` is the path for errors. Faults: config/invalid, config/unreadable, tool/missing. */
export async function readExports(path: string, shown: string): Promise<ModuleExports> {
  const { body } = await parseModule(
    await withoutTypes(await readTextFile(path, 16 * 1024 * 1024), shown),
    shown,
  )
  const declared = new Map<string, AnyNode | null | undefined>()
  const exported = new Map<string, AnyNode>()
  const imports: string[] = []
  for (const statement of body) {
    if (statement.type === 'ImportDeclaration') imports.push(`${statement.source.value}`)
    if (statement.type === 'ExportDefaultDeclaration') exported.set('default', statement.declaration)
    const isExport = statement.type === 'ExportNamedDeclaration'
    const node = isExport ? statement.declaration : statement
    const declarations =
      node?.type === 'VariableDeclaration'
        ? node.declarations.map(({ id, init }) => [id, init] as const)
        : node?.type === 'FunctionDeclaration' || node?.type === 'ClassDeclaration'
          ? [[node.id, node] as const]
          : []
    for (const [id, value] of declarations) {
      if (id.type !== 'Identifier') continue
      declared.set(id.name, value)
      if (isExport) exported.set(id.name, id)
    }
    for (const { exported: name, local } of isExport ? statement.specifiers : [])
      exported.set(keyOf(name), local)
  }
  const definitionOf = (node: AnyNode | null | undefined, depth = 0): AnyNode | null | undefined =>
    node?.type === 'Identifier' && depth < 8 ? definitionOf(declared.get(node.name), depth + 1) : node
  const literalOf = (given: AnyNode | null | undefined, depth = 0): unknown => {
    const node = depth < 8 ? definitionOf(given) : undefined
    if (node?.type === 'Literal') return node.value
    if (node?.type === 'TemplateLiteral' && node.expressions.length === 0) return node.quasis[0]!.value.cooked
    if (node?.type === 'ArrayExpression') return node.elements.map(element => literalOf(element, depth + 1))
    if (node?.type !== 'ObjectExpression') return computed
    const entries = node.properties.map(property =>
      property.type === 'Property' && !property.computed
        ? [keyOf(property.key), literalOf(property.value, depth + 1)]
        : undefined,
    )
    return entries.includes(undefined) ? computed : Object.fromEntries(entries as [string, unknown][])
  }
  const membersOf = (given: AnyNode | null | undefined, depth = 0): string[] => {
    const node = depth < 8 ? definitionOf(given) : undefined
    const within = (nodes: readonly AnyNode[]): string[] => nodes.flatMap(one => membersOf(one, depth + 1))
    if (node?.type === 'ObjectExpression') return within(node.properties)
    if (node?.type === 'ClassDeclaration' || node?.type === 'ClassExpression') return within(node.body.body)
    // Libraries wrap the handlers, and bundlers add a fallback for them. Other arguments are options.
    if (node?.type === 'CallExpression')
      return node.arguments
        .map(argument => within([argument]))
        .filter(
          members => isMethodOfObject(node.callee) || members.some(name => calledHandlers.includes(name)),
        )
        .flat()
    if (node?.type === 'LogicalExpression') return within([node.left])
    if (node?.type === 'SpreadElement') return within([node.argument])
    if (!(node && 'key' in node && 'computed' in node) || node.computed) return []
    if (!node.value || ('static' in node && node.static) || ('kind' in node && node.kind === 'get')) return []
    // A setting may have the name of a handler.
    const isData = /Literal$|^(Object|Array)Expression$/.test(definitionOf(node.value)?.type ?? '')
    return isData ? [] : [keyOf(node.key)]
  }
  return {
    defaultMembers: membersOf(exported.get('default')),
    names: new Set(exported.keys()),
    imports,
    isDefaultFunction: /Function/.test(definitionOf(exported.get('default'))?.type ?? ''),
    valueOf: name => (exported.has(name) ? literalOf(exported.get(name)) : undefined),
    defaultValueOf(name) {
      const node = definitionOf(exported.get('default'))
      const properties = node?.type === 'ObjectExpression' ? node.properties : []
      const found = properties
        .filter(one => one.type === 'Property')
        .findLast(({ key }) => keyOf(key) === name)
      return found && literalOf(found.value)
    },
  }
}

async function parseModule(code: string, shown: string): Promise<Program> {
  const { parse } = await import('acorn')
  try {
    return parse(code, { ecmaVersion: 'latest', sourceType: 'module' })
  } catch (cause) {
    throw new Fault('config/invalid', `${shown}: ${(cause as Error).message}`, { cause })
  }
}

const keyOf = (node: AnyNode): string =>
  node.type === 'Identifier' ? node.name : `${(node as { value?: unknown }).value}`

/** Whether a call is one such as `Object.assign(app, { email })`. */
const isMethodOfObject = (callee: AnyNode): boolean =>
  callee.type === 'MemberExpression' && keyOf(callee.object) === 'Object'
