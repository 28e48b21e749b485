// Records what miniflare answers to worker.mjs. test/e2e/buckets.test.ts expects the same of INXT.
//
//   node test/buckets/record.ts FOLDER     FOLDER has miniflare in its node_modules

import { readFile, writeFile } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { join, resolve } from 'node:path'

const { Miniflare, convertV4MiniflareOptions } = createRequire(resolve(process.argv[2]!, 'any.js'))(
  'miniflare',
)
const script = await readFile(join(import.meta.dirname, 'worker.mjs'), 'utf8')
const options = {
  modules: true,
  script,
  compatibilityDate: '2025-10-08',
  r2Buckets: ['BUCKET', 'OTHER'],
  cf: false,
}
const oracle = new Miniflare(convertV4MiniflareOptions?.(options) ?? options)
try {
  const results = await (await oracle.dispatchFetch('http://localhost/')).json()
  await writeFile(join(import.meta.dirname, 'results.json'), `${JSON.stringify(results, undefined, 2)}\n`)
} finally {
  await oracle.dispose()
}
