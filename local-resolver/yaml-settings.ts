// Reads and changes settings in YAML. A change keeps the comments.

import { type Document, isMap, isNode, isScalar, isSeq, type Node, parseDocument, visit } from 'yaml'
import { Fault } from '../base/fault.ts'

/** A list in brackets that grows beyond this gets a line for each entry. */
const flowItemsMax = 3

export type OnDoubt = (what: string) => void

/** `onDoubt` gets the valid lines that are probably mistyped. Throws Fault `config/invalid` that names `file`. */
export function parseYaml(text: string, file: string, onDoubt?: OnDoubt): unknown {
  const document = documentOf(text, file)
  if (onDoubt) findDoubts(document, withLineFeeds(text), what => onDoubt(`${file}:${what}`))
  try {
    return document.toJS()
  } catch (cause) {
    // A rule that begins with an asterisk parses as a YAML alias.
    throw invalid(file, (cause as Error).message)
  }
}

function findDoubts(document: Document, text: string, onDoubt: OnDoubt): void {
  visit(document, {
    Scalar(_, { type, tag, range, source }) {
      const [start, end] = range!
      const report = (why: string) =>
        onDoubt(
          `${text.slice(0, start).split('\n').length}: this is read as "${source?.slice(0, 100)}": ${why}`,
        )
      if (tag?.startsWith('!')) report('begin a comment with #, and put text that begins with ! in quotes')
      else if (type === 'PLAIN' && /\n\s*- /.test(text.slice(start, end)))
        report('indent all entries of a list alike')
    },
  })
}

export function changedYaml(text: string, changes: object, file: string): string {
  const document = documentOf(text, file)
  for (const [name, value] of Object.entries(changes))
    document.set(name, changedNode(document, document.get(name, true), value))
  return document.toString({ lineWidth: 0 })
}

/** Returns a node for `value`. It keeps as much of `node` as it can, because comments belong to nodes. */
function changedNode(document: Document, node: unknown, value: unknown): Node {
  if (isScalar(node) && typeof value !== 'object') return Object.assign(node, { value })
  if (isSeq(node) && Array.isArray(value)) {
    // A client is known by its name.
    const keyOf = (entry: unknown): string =>
      JSON.stringify((entry as { name?: string } | null)?.name ?? entry)
    const before = Map.groupBy(node.items, item => keyOf(isNode(item) ? item.toJS(document) : item))
    if (value.length > Math.max(node.items.length, flowItemsMax) || value.some(isObject)) node.flow = false
    node.items = value.map(entry => changedNode(document, before.get(keyOf(entry))?.shift(), entry))
    return node
  }
  if (isMap(node) && isObject(value)) {
    const entries = new Map(Object.entries(value).filter(([, inner]) => inner !== undefined))
    node.items = node.items.filter(({ key }) => entries.has(String(key)))
    for (const [key, inner] of entries) node.set(key, changedNode(document, node.get(key, true), inner))
    return node
  }
  const made = document.createNode(value, { aliasDuplicateObjects: false })
  if (!isNode(node)) return made
  return Object.assign(made, { commentBefore: [node.commentBefore, node.comment].filter(Boolean).join('\n') })
}

const isObject = (value: unknown): value is object => typeof value === 'object' && value !== null

const withLineFeeds = (text: string): string => text.replace(/\r\n?/g, '\n')

function documentOf(text: string, file: string): Document {
  const document = parseDocument(withLineFeeds(text))
  const [error] = document.errors
  if (error !== undefined) throw invalid(file, error.message.split('\n')[0]!.replace(/:$/, ''))
  return document
}

function invalid(file: string, what: string): Fault {
  const hint = 'Indent with spaces, and put rules and IPv6 addresses in quotes, such as "||ads.example^".'
  return new Fault('config/invalid', `${file}: ${what}`, { hint })
}
