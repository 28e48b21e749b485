import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { startDevchain } from '../../../registry-contract/io/deployment/testing-chain.ts'
import type { Call } from '../../../registry-contract/io/wallet/contract-reader.ts'

const program = join(import.meta.dirname, '..', '..', 'inxt.mjs')

test('an owner elsewhere renews, changes and transfers a name with the printed transactions', async t => {
  const chain = await startDevchain()
  t.after(() => chain.stop())
  const [registrar, owner, other] = await Promise.all([chain.registrar(0), chain.wallet(0), chain.wallet(1)])
  await registrar.register('mysite')
  const before = await registrar.record('mysite')
  const network = `--rpc ${chain.anvil.url} --addresses ${join(chain.folder, 'addresses.json')}`
  const sendPrinted = async (command: string): Promise<void> => {
    const words = `name ${command} --print ${network} --wallet ${join(chain.folder, 'none.json')}`.split(' ')
    const { stdout } = await promisify(execFile)(process.execPath, [program, ...words])
    for (const call of JSON.parse(stdout) as Call[]) await owner.send(call)
  }
  await sendPrinted('renew mysite --years 2')
  await sendPrinted(`set mysite --delegate ${other.address}`)
  const { expiresAt, delegate } = await registrar.record('mysite')
  assert.deepEqual([Math.floor((expiresAt - before.expiresAt) / 86_400_000), delegate], [730, other.address])
  await sendPrinted(`transfer mysite ${other.address}`)
  assert.equal((await registrar.record('mysite')).owner, other.address)
})
