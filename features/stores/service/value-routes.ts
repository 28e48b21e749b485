// The routes by which the owner of a site reads and changes its stored values, without the Redis port.

import { Fault } from '../../../base/fault.ts'
import type { Routes } from '../../../edge/dependencies.ts'
import { serve } from '../../../edge/serve-route.ts'
import type { Host } from '../../../services/host.ts'
import { namesKey, reservedNamespace, valuesApi } from '../api/values.ts'
import { smallValueBytesMax } from './large-values.ts'
import type { KeyValues } from './site-keys.ts'

/** Base64, JSON and the bytes of the response are each a third larger than the value. */
const answerCopies = 4

export function createValueRoutes(
  { publishers, tenures }: Pick<Host, 'publishers' | 'tenures'>,
  keysOf: (tenure: string) => KeyValues,
  isUnused: (tenure: string) => Promise<boolean>,
): Routes {
  const keysFor = (label: string): KeyValues => keysOf(tenures.keyOf(label))
  return {
    ...serve(valuesApi.list, publishers, async ({ params, body }) => {
      if (await isUnused(tenures.keyOf(params.name))) return { keys: [] }
      const { keys, next } = await listForOwner(keysFor(params.name), body)
      return { keys: keys.map(({ key, expiresAt }) => ({ key, expiresAt })), next }
    }),
    ...serve(valuesApi.get, publishers, async ({ params, body: { key } }) => {
      const tenure = tenures.keyOf(params.name)
      const found = (await isUnused(tenure)) ? undefined : await keysOf(tenure).get(key)
      if (found === undefined)
        throw new Fault('input/invalid', `${params.name} has no value with this key`, {
          meaning: 'It was never stored, or it has expired or been deleted.',
          hint: 'List the keys to check its spelling.',
        })
      const { buffer, byteOffset, length } = found.value
      if (length > smallValueBytesMax) await publishers.untilMemory?.(answerCopies * length)
      return { value: Buffer.from(buffer, byteOffset, length).toString('base64') }
    }),
    ...serve(valuesApi.put, publishers, async ({ params, caller, body: { key, value, replaces } }) => {
      const keys = keysFor(params.name)
      if (value === null) {
        await keys.delete(key)
        await caller.record('deletion', `deleted stored values of ${params.name}`)
      } else {
        const listed = await keys.list({ prefix: key, after: '', countMax: 1 })
        const { metadata, expiresAt } = listed.keys.find(one => one.key === key) ?? {}
        await keys.put(key, Buffer.from(value, 'base64'), { metadata, expiresAt, replaces })
      }
      return {}
    }),
  }
}

/** Leaves out the edge's own key, which a script that copies or deletes all keys must not touch. */
export async function listForOwner(
  store: KeyValues,
  range: Parameters<KeyValues['list']>[0],
): ReturnType<KeyValues['list']> {
  const page = await store.list(range)
  if (range.prefix.startsWith(reservedNamespace)) return page
  const keys = page.keys.filter(({ key }) => key !== namesKey)
  if (keys.length === page.keys.length || page.next === undefined) return { keys, next: page.next }
  const rest = await store.list({ ...range, after: page.next, countMax: 1 })
  return { keys: [...keys, ...rest.keys], next: rest.next }
}
