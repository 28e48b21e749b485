// Reads and changes settings in YAML. A change keeps the comments.

import { type Document, isSeq, parseDocument } from 'yaml'
import { Fault } from '../base/fault.ts'

/** Throws Fault `config/invalid` that names `file`. */
export function parseYaml(text: string, file: string): unknown {
  const document = documentOf(text, file)
  try {
    return document.toJS()
  } catch (cause) {
    // A rule that begins with an asterisk parses as a YAML alias.
    throw invalid(file, (cause as Error).message)
  }
}

export function changedYaml(text: string, changes: object, file: string): string {
  const document = documentOf(text, file)
  for (const [name, value] of Object.entries(changes)) {
    const node = document.get(name, true)
    if (Array.isArray(value) && isSeq(node)) {
      const before = new Map(node.items.map(item => [JSON.stringify(item), item]))
      node.items = value.map(entry => before.get(JSON.stringify(entry)) ?? document.createNode(entry))
    } else document.set(name, value)
  }
  return document.toString({ lineWidth: 0 })
}

function documentOf(text: string, file: string): Document {
  const document = parseDocument(text.replace(/\r\n?/g, '\n'))
  const [error] = document.errors
  if (error !== undefined) throw invalid(file, error.message.split('\n')[0]!.replace(/:$/, ''))
  return document
}

function invalid(file: string, what: string): Fault {
  const hint = 'Indent with spaces, and put rules and IPv6 addresses in quotes, such as "||ads.example^".'
  return new Fault('config/invalid', `${file}: ${what}`, { hint })
}
