import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { isFault } from '../../../base/fault.ts'
import { devnetChainId } from '../../deployment/known-chains.ts'
import { createKeystore } from './keystore.ts'
import { readWalletAddress, readWalletKey } from './wallet-file.ts'

const privateKey = `0x${'11'.repeat(32)}`
const noPrompt = (): Promise<string> => assert.fail('no passphrase is needed')

describe('wallet file', () => {
  let folder: string
  const file = (name: string): string => join(folder, name)
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'inxt-wallet-'))
    const cost = { N: 2, r: 1, p: 1 }
    await createKeystore({ file: file('encrypted'), passphrase: 'open sesame', privateKey, cost })
    await writeFile(file('mnemonic'), '{"mnemonic":"a b c","account":2}')
    await writeFile(file('unencrypted'), JSON.stringify({ privateKey }))
  })
  after(() => rm(folder, { recursive: true }))

  test('an unencrypted key is accepted for a devnet only', async () => {
    const use = { chainId: devnetChainId, passphrase: noPrompt }
    assert.deepEqual(await readWalletKey(file('mnemonic'), use), { mnemonic: 'a b c', account: 2 })
    assert.deepEqual(await readWalletKey(file('unencrypted'), use), { privateKey })
    for (const name of ['mnemonic', 'unencrypted']) {
      await assert.rejects(
        readWalletKey(file(name), { ...use, chainId: 1 }),
        (error: unknown) =>
          isFault(error, 'config/invalid') &&
          /not encrypted/.test(error.message) &&
          /import/.test(error.hint),
      )
      assert.equal(await readWalletAddress(file(name)), undefined)
    }
  })

  test('an encrypted key opens on any chain with the right passphrase only', async () => {
    const use = { chainId: 1, passphrase: async () => 'open sesame' }
    assert.deepEqual(await readWalletKey(file('encrypted'), use), { privateKey })
    assert.equal(await readWalletAddress(file('encrypted')), '0x19e7e376e7c213b7e7e7e46cc70a5dd086daff2a')
    await assert.rejects(
      readWalletKey(file('encrypted'), { ...use, passphrase: async () => 'open sesam' }),
      (error: unknown) => isFault(error, 'wallet/locked'),
    )
  })

  test('a file without a key is named in the error, and its content is not', async () => {
    const use = { chainId: devnetChainId, passphrase: noPrompt }
    const nothing = readWalletKey(file('nowhere'), use)
    await assert.rejects(nothing, (error: unknown) => isFault(error, 'config/unreadable'))
    for (const text of [
      '',
      '[]',
      'null',
      '{"privateKey":"0x12"}',
      '{"mnemonic":"secret words","account":-1}',
    ]) {
      await writeFile(file('none'), text)
      await assert.rejects(
        readWalletKey(file('none'), use),
        (error: unknown) => isFault(error, 'state/broken') && !error.message.includes('secret'),
        text,
      )
    }
  })
})
