// `npm run test:long -- miniflare [--seed N --calls N]`: makes the same random calls to KV and the Cache API under
// miniflare and with our bindings, on each kind of store, and prints the first answers that differ.

import { readFile } from 'node:fs/promises'
import { inspect, isDeepStrictEqual, parseArgs } from 'node:util'
import { utf8 } from '../../base/bytes.ts'
import { textResponse } from '../../features/functions/service/binding-messages.ts'
import { cacheBinding, createResponseCache } from '../../features/functions/service/cache-api.ts'
import { startProcess } from '../../features/functions/service/io/function-process.ts'
import { stripTypes } from '../../features/functions/service/io/strip-types.ts'
import { openNamespaces } from '../../features/functions/service/key-namespaces.ts'
import { keyValueBinding } from '../../features/functions/service/key-value-binding.ts'
import { keysBinding } from '../../features/functions/service/runtime-config.ts'
import { keysOf } from '../../features/functions/service/site-key-values.ts'
import { openTestStores } from '../../features/stores/service/io/testing-stores.ts'
import type { KeyValues } from '../../features/stores/service/site-keys.ts'
import { loadProgram, startCpuMs } from '../../services/function-files/load-program.ts'
import { findEngine } from '../../services/key-value/io/engine-process.ts'
import { serveInMiniflare } from '../miniflare.ts'
import { searchPath } from '../tools.ts'
import { namespaces, randomCalls } from './random-calls.ts'

const { values } = parseArgs({
  options: {
    seed: { type: 'string', default: `${Date.now() % 1e6}` },
    calls: { type: 'string', default: '10000' },
  },
})
const calls = randomCalls(Number(values.seed), Number(values.calls))
const script = await readFile(new URL('./worker.mjs', import.meta.url), 'utf8')
const compatibilityDate = '2026-01-01'
await using stack = new AsyncDisposableStack()

async function serveHere(store: KeyValues, responses: KeyValues): Promise<string> {
  const kv = namespaces.filter(name => name !== 'KV')
  const files = Object.entries({
    '_worker.js': utf8(script),
    '_functions.json': utf8(JSON.stringify({ compatibilityDate, kv })),
  })
  const read = async (_root: string, path: string) => new Map(files.filter(([name]) => name === path))
  const namespaceOf = openNamespaces(store, kv)
  const unused = async () => textResponse(503)
  const running = await startProcess({
    program: (await loadProgram({ read }, stripTypes, '', new AbortController().signal))!,
    sandbox: undefined,
    startCpuMs,
    heapMb: 512,
    bindings: {
      ...Object.fromEntries(
        kv.map(name => [keysBinding(name), keyValueBinding(namespaceOf(name), Date.now)]),
      ),
      kv: keyValueBinding(namespaceOf(), Date.now),
      cache: cacheBinding(createResponseCache(2 ** 25), responses, 'site', Date.now),
      assets: unused,
      internet: unused,
    },
    onLog() {},
    onBug: console.error,
  })
  stack.defer(async () => {
    running.end()
    await running.ended
  })
  return running.origin.url
}

async function answersAt(url: string): Promise<unknown[]> {
  const response = await fetch(url, { method: 'POST', body: JSON.stringify(calls) })
  return (await response.json()) as unknown[]
}

process.env['PATH'] = searchPath
if (!(await findEngine('auto'))) throw new Error('Install Valkey first: npm run test:tools')
const expected = await answersAt(await serveInMiniflare(stack, script, compatibilityDate, namespaces))
for (const kind of ['preview', 'embedded', 'engine']) {
  const [edge] = await openTestStores(stack, {
    settings: { 'redis.engine': kind === 'engine' ? 'auto' : 'off' },
  })
  const store = kind === 'preview' ? keysOf(edge!.earlier, 'site previews') : edge!.keysOf('site')
  const actual = await answersAt(await serveHere(store, keysOf(edge!.earlier, 'site responses')))
  const differences = calls
    .map((call, index) => ({ index, call, miniflare: expected[index], here: actual[index] }))
    .filter(({ miniflare, here }) => !isDeepStrictEqual(miniflare, here))
  console.log(`${kind}, seed ${values.seed}: ${differences.length} of ${calls.length} answers differ`)
  for (const one of differences.slice(0, 5))
    console.log(inspect(one, { depth: 6, maxStringLength: 40, compact: true, breakLength: 200 }))
  if (differences.length > 0) process.exitCode = 1
}
