// esbuild keeps the names of functions by a call for each (`keepNames`). Such a call takes longer than to create the
// function, and many functions are created again for each request. So the calls that change little are removed.

import { type AnyNode, type CallExpression, parse } from 'acorn'

/** Replaces the calls with spaces, so that source maps stay valid. */
export function withoutNameCalls(program: string): string {
  const parts: string[] = []
  let end = 0
  const remove = (from: number, to: number): void => {
    parts.push(program.slice(end, from), program.slice(from, to).replace(/[^\n]/g, ' '))
    end = to
  }
  const visit = (node: AnyNode, parent: AnyNode): void => {
    const target = node.type === 'CallExpression' ? functionNamedAnyway(node, parent) : undefined
    if (target !== undefined) remove(node.start, target.start)
    for (const child of childrenOf(target ?? node)) visit(child, target ?? node)
    if (target !== undefined) remove(target.end, node.end)
  }
  const whole = parse(program, { ecmaVersion: 'latest', sourceType: 'module' })
  visit(whole, whole)
  return parts.join('') + program.slice(end)
}

function childrenOf(node: AnyNode): AnyNode[] {
  return Object.values(node)
    .flat()
    .filter(value => typeof value?.type === 'string')
}

/** The function in a call like `__name(() => {}, 'name')`, if it has this name without the call. */
function functionNamedAnyway(call: CallExpression, parent: AnyNode): AnyNode | undefined {
  const [target, name] = call.arguments as [AnyNode?, AnyNode?]
  if (nameOf(call.callee) !== '__name' || target === undefined || name?.type !== 'Literal') return undefined
  const isArrow = target.type === 'ArrowFunctionExpression'
  const isFunction = isArrow || target.type === 'FunctionExpression'
  const known = isFunction ? (nameOf(target.id) ?? nameFrom(parent)) : nameOf(target)
  if (known === undefined || (isFunction && nameFrom(parent) === undefined)) return undefined
  // esbuild adds a number to a name that another file has. Only stack traces show the names of arrow functions.
  const isKnown = known === name.value || (isArrow && known.replace(/\d+$/, '') === name.value)
  return isKnown ? target : undefined
}

/** The name that a function gets by its position. */
function nameFrom(parent: AnyNode): string | undefined {
  if (parent.type === 'VariableDeclarator') return nameOf(parent.id)
  return parent.type === 'Property' && !parent.computed ? nameOf(parent.key) : undefined
}

function nameOf(node: AnyNode | null | undefined): string | undefined {
  return node?.type === 'Identifier' ? node.name : undefined
}
