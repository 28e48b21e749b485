// Divides the one store of a site among its KV namespaces (docs/design/stores.md).
//
//   env.SESSIONS, key a          SESSIONS:a
//   env.KV, key a                a
//   env.KV, key SESSIONS:a       SESSIONS;:a      ";" follows ":", so the key keeps its place in a list

import { utf8 } from '../../../base/bytes.ts'
import { isFault } from '../../../base/fault.ts'
import { keyBytesMax, listedKeysMax, namesKey, reservedNamespace } from '../../stores/api/values.ts'
import type { KeyValues } from '../../stores/service/site-keys.ts'

interface Layout {
  storedKeyOf(key: string): string
  /** Returns undefined for a key of another namespace. */
  keyOf(stored: string): string | undefined
}

const namesBytesMax = 64 * 1024
const prefixed = /^([^:;]+)(;*):/
/** Reads of the store for one page, which is shorter if they do not fill it. */
const readsMax = 200

/**
 * Returns the keys of a name in `declared`, or without a name those of `env.KV`. `onChange` is called when a new
 * namespace changes the meaning of stored keys.
 */
export function openNamespaces(
  store: KeyValues,
  declared: readonly string[],
  onChange?: (warning: string) => void,
): (name?: string) => KeyValues {
  let recording: Promise<void> | undefined
  let isUsed = false
  const warned = new Set<string>()
  const warnOnce = (warning: string): void => {
    if (!warned.has(warning)) onChange?.(warning)
    warned.add(warning)
  }
  const record = (): Promise<void> =>
    (recording ??= recordNames(store, declared, warnOnce).catch(error => {
      recording = undefined
      if (!isFault(error, 'store/full')) throw error
    }))
  return name => {
    /** Without a key, the layout holds for all keys. */
    const layoutFor = async (key?: string, cacheMs = 0): Promise<Layout> => {
      // Reads must work while the store takes no writes. The next write repeats a failed attempt, and reports it.
      if (!isUsed) record().catch(() => {})
      isUsed = true
      if (name !== undefined) return namedLayout(`${name}:`)
      const recorded = key === undefined || prefixed.test(key) ? await readNames(store, cacheMs) : []
      return defaultLayout([reservedNamespace, ...declared, ...recorded])
    }
    const locate = async (key: string, cacheMs?: number): Promise<string> =>
      (await layoutFor(key, cacheMs)).storedKeyOf(key)
    return {
      ...store,
      get: async (key, cacheMs) => store.get(await locate(key, cacheMs), cacheMs),
      async put(key, value, options) {
        await record()
        await store.put(await locate(key), value, options)
      },
      delete: async key => store.delete(await locate(key)),
      list: async range => listPage(store, await layoutFor(), range),
    }
  }
}

async function readNames(store: KeyValues, cacheMs?: number): Promise<string[]> {
  const found = await store.get(namesKey, cacheMs)
  return new TextDecoder().decode(found?.value.subarray(0, namesBytesMax)).match(/\S+/g) ?? []
}

async function recordNames(
  store: KeyValues,
  declared: readonly string[],
  warn: (warning: string) => void,
): Promise<void> {
  if (declared.length === 0) return
  const recorded = await readNames(store)
  const added = declared.filter(name => !recorded.includes(name))
  if (added.length === 0) return
  const hasKeys = async (prefix: string): Promise<boolean> =>
    (await store.list({ prefix, after: '', countMax: 1 })).keys.length > 0
  // The warnings precede the write, which a full store refuses.
  await Promise.all(
    added.map(async name => {
      if (await hasKeys(`${name}:`))
        warn(`stored keys that begin with ${name}: now belong only to env.${name}`)
      if (await hasKeys(`${name};`)) warn(`env.KV now finds a stored key such as ${name};:a under ${name}:a`)
    }),
  )
  const text = [...new Set([...declared, ...recorded])].join('\n')
  await store.put(namesKey, utf8(text), { metadata: undefined, expiresAt: undefined })
}

function namedLayout(prefix: string): Layout {
  return { storedKeyOf: key => prefix + key, keyOf: stored => stored.slice(prefix.length) }
}

function defaultLayout(names: readonly string[]): Layout {
  return {
    storedKeyOf: key => (names.includes(prefixed.exec(key)?.[1] ?? '') ? key.replace(':', ';:') : key),
    keyOf(stored) {
      const [, name = '', escapes] = prefixed.exec(stored) ?? []
      if (!names.includes(name)) return stored
      return escapes === '' ? undefined : stored.replace(';:', ':')
    },
  }
}

/** Fills the page, because many programs never ask for a second one. */
async function listPage(
  store: KeyValues,
  { storedKeyOf, keyOf }: Layout,
  { prefix, after: start, countMax }: Parameters<KeyValues['list']>[0],
): ReturnType<KeyValues['list']> {
  const keys = []
  const skipped = new Set<string>()
  // One more key tells whether the page is the last.
  const range = { prefix: storedKeyOf(prefix), countMax: Math.min(listedKeysMax, countMax + 1) }
  let after = start && storedKeyOf(start)
  for (let reads = 1; ; reads++) {
    const { keys: found, next } = await store.list({ ...range, after })
    for (const entry of found) {
      const key = keyOf(entry.key)
      if (key?.startsWith(prefix) && key !== '' && Buffer.byteLength(key) <= keyBytesMax)
        keys.push({ ...entry, key })
    }
    if (next === undefined && keys.length <= countMax) return { keys, next }
    if (next === undefined || keys.length >= range.countMax)
      return { keys: keys.slice(0, countMax), next: keys[countMax - 1]!.key }
    after = next
    const own = keyOf(next)
    if (own && reads >= readsMax) return { keys, next: own }
    if (own !== undefined) continue
    const end = `${next.split(':', 1)[0]}:\u{10ffff}`
    if (!skipped.has(end)) after = end
    skipped.add(end)
  }
}
