// Checks which modules an edge loads before it serves, because each module costs memory.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { test } from 'node:test'

/** Packages that only other commands need, or only later: compilers, keys, transactions, the light client. */
const others = [
  'solc',
  'ethers',
  '@openzeppelin/contracts',
  '@chainsafe/blst',
  '@lodestar',
  'undici',
  '@peculiar',
  'reflect-metadata',
]

/** Our files that are loaded on first use: for a wallet, a certificate, or a zone. */
const latecomers = [
  'registry-contract/io/registry-from-edge.ts',
  'registry-contract/io/wallet/edge-transactions.ts',
  'registry-contract/io/wallet/pay-with-permit.ts',
  'services/certificates/io/certificate-issuer.ts',
  'edge/io/tls/local-authority.ts',
  'resolver/dnssec/io/validation-worker.ts',
]

const lister = `
  import { registerHooks } from 'node:module'
  const urls = []
  registerHooks({ load: (url, context, next) => (urls.push(url), next(url, context)) })
  await import(process.argv[1])
  const natives = process.moduleLoadList.filter(name => name.startsWith('NativeModule '))
  console.log(JSON.stringify({ urls, natives }))
`

interface Loaded {
  readonly urls: readonly string[]
  readonly natives: readonly string[]
}

test('an edge loads no compiler, no wallet, no light client and no undici', () => {
  const words = ['--input-type=module', '--eval', lister, join(import.meta.dirname, 'edge.ts')]
  const { urls, natives } = JSON.parse(execFileSync(process.execPath, words, { encoding: 'utf8' })) as Loaded
  assert(urls.some(url => url.endsWith('/daemon/edge.ts')))
  const found = urls.filter(url => others.some(name => url.includes(`/node_modules/${name}`)))
  assert.deepEqual(found, [])
  assert.deepEqual(
    latecomers.filter(name => urls.some(url => url.endsWith(`/${name}`))),
    [],
  )
  // An import of node:http anywhere would bring it (base/io/node-http.ts).
  assert(natives.includes('NativeModule http'))
  assert(!natives.includes('NativeModule internal/deps/undici/undici'))
})
