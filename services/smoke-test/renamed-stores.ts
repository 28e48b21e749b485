// Finds stores that a new version seems to have renamed. A store is known by its name, so the new one would be empty.

import type { Program } from '../function-files/load-program.ts'

type Declared = Pick<Program, 'options' | 'modules'>

/** A property, also if it is destructured. The bare word occurs in comments and messages. */
const defaultUse = /\.KV\b|\[["']KV["']\]|[{,]\s*KV\s*[,:}]/

/** `env.KV` needs no declaration, so only the code shows whether it is used. */
const usesDefault = ({ modules }: Declared): boolean =>
  [...modules.values()].some(code => defaultUse.test(Buffer.from(code).toString('latin1')))

const kinds: Readonly<Record<string, (program: Declared) => readonly string[]>> = {
  'KV namespace': program => [...program.options.kv, ...(usesDefault(program) ? ['KV'] : [])],
  database: ({ options }) => Object.values(options.databases ?? {}).map(({ name }) => name),
  bucket: ({ options }) => Object.values(options.buckets ?? {}),
}

/** Returns a text such as `the bucket files with uploads` for each kind that both loses and gains a store. */
export function renamedStores(live: Declared, next: Declared): string[] {
  return Object.entries(kinds).flatMap(([kind, namesOf]) => {
    const [before, after] = [new Set(namesOf(live)), new Set(namesOf(next))]
    const [dropped, added] = [[...before.difference(after)], [...after.difference(before)]]
    if (dropped.length === 0 || added.length === 0) return []
    return `the ${kind} ${dropped.join(', ')} with ${added.join(', ')}`
  })
}
