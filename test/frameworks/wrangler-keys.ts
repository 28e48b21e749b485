// `node test/frameworks/wrangler-keys.ts PATH/config-schema.json`: lists the keys of a release of Wrangler in
// wrangler-keys.txt, which client/project/wrangler.test.ts checks.

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

type Node = Partial<Record<'allOf' | 'anyOf' | 'oneOf', Node[]>> & {
  $ref?: string
  items?: Node
  properties?: Record<string, Node>
  definitions?: Record<string, Node>
}

const schema: Node = JSON.parse(readFileSync(process.argv[2]!, 'utf8'))

/** Returns the paths of the values that have no keys of their own. */
function pathsOf(node: Node, path: readonly string[]): string[] {
  // The sections of previews repeat the top level.
  if (path[0] === 'previews' && path.length === 2) return [path.join('.')]
  const target = node.$ref && schema.definitions![decodeURIComponent(node.$ref.split('/').at(-1)!)]
  const forms = [target, node.items, node.allOf, node.anyOf, node.oneOf].flatMap(form => form || [])
  const below = [
    ...forms.flatMap(form => pathsOf(form, path)),
    ...Object.entries(node.properties ?? {}).flatMap(([key, value]) => pathsOf(value, [...path, key])),
  ]
  return below.length > 0 ? below : [path.join('.')]
}

const paths = [...new Set(pathsOf(schema, []))].sort()
const leaves = paths.filter(path => path !== '' && !paths.some(other => other.startsWith(`${path}.`)))
writeFileSync(join(import.meta.dirname, 'wrangler-keys.txt'), `${leaves.join('\n')}\n`)
