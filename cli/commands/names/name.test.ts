import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { devnetMnemonic } from '../../../registry-contract/io/deployment/anvil.ts'
import { startDevchain } from '../../../registry-contract/io/deployment/testing-chain.ts'
import type { Call } from '../../../registry-contract/io/wallet/contract-reader.ts'

const program = join(import.meta.dirname, '..', '..', 'inxt.mjs')

test('an owner elsewhere registers, renews, changes and transfers a name with the printed transactions', async t => {
  const chain = await startDevchain()
  t.after(() => chain.stop())
  const [registrar, owner, other] = await Promise.all([chain.registrar(0), chain.wallet(0), chain.wallet(1)])
  await writeFile(join(chain.folder, 'own.json'), JSON.stringify({ mnemonic: devnetMnemonic, account: 2 }))
  const network = `--rpc ${chain.anvil.url} --addresses ${join(chain.folder, 'addresses.json')}`
  const run = async (command: string, wallet = 'none.json'): Promise<unknown> => {
    const words = `name ${command} ${network} --wallet ${join(chain.folder, wallet)}`.split(' ')
    const env = { ...process.env, XDG_CONFIG_HOME: chain.folder }
    return JSON.parse((await promisify(execFile)(process.execPath, [program, ...words], { env })).stdout)
  }
  const sendPrinted = async (command: string, wallet?: string): Promise<void> => {
    for (const call of (await run(command, wallet)) as Call[]) await owner.send(call)
  }
  for (const _ of ['commit', 'register']) {
    await sendPrinted(`register mysite --account ${owner.address}`, 'own.json')
    await sendPrinted(`register keyless --account ${owner.address}`)
  }
  assert.equal((await registrar.record('keyless')).owner, owner.address, 'needs no wallet file')
  const before = await registrar.record('mysite')
  assert.equal(before.owner, owner.address)
  assert.partialDeepStrictEqual(await run('renew mysite --within 60 --json', 'own.json'), {
    transaction: null,
  })
  await sendPrinted('renew mysite --years 2 --within 400 --print')
  await sendPrinted(`set mysite --delegate ${other.address} --print`)
  const { expiresAt, delegate } = await registrar.record('mysite')
  assert.deepEqual([Math.floor((expiresAt - before.expiresAt) / 86_400_000), delegate], [730, other.address])
  await sendPrinted(`transfer mysite ${other.address} --print`)
  assert.equal((await registrar.record('mysite')).owner, other.address)
})
