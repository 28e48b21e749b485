import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { purgeClosedIngresses } from './further-ingresses.ts'

test('a failed purge of a closed ingress names the command that repeats it', async () => {
  const addressesFile = join(import.meta.dirname, 'absent.json')
  const network = {
    version: 1,
    suffix: 'inxt.test',
    rpc: '',
    addressesFile,
    walletFile: '',
    edges: [],
    chainPid: 0,
  } as const
  const warnings: string[] = []
  const request = { network, site: 'shop', onWarning: (text: string) => void warnings.push(text) }
  await purgeClosedIngresses(request, [])
  await purgeClosedIngresses(request, ['shop-api'])
  assert.equal(warnings.length, 1)
  assert.match(warnings[0]!, /inxt purge shop-api --all/)
})
