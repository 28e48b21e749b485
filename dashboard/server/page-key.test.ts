import assert from 'node:assert/strict'
import { test } from 'node:test'
import { newPrivateKey, TestNetwork } from '../../registry-contract/built-in/io/testing-network.ts'
import { addressOf, signDigest, signText } from '../overviews/key-signatures.ts'
import { walletInPage } from './page-key.ts'

test('a key in the page joins and signs as it would from a file, and any other answer is refused', async () => {
  await using network = await TestNetwork.found()
  const [edge, key] = [network.edges[0]!, newPrivateKey()]
  const open = (answer: (digest: string) => unknown) =>
    walletInPage(addressOf(key), { askWallet: async (_, [digest]) => answer(`${digest}`) })(
      edge.rpc,
      network.addresses.chainId,
    )
  const [inPage, inFile] = [await open(digest => signDigest(key, digest)), await edge.wallet(key)]
  await network.members(inPage).join(inPage, network.invitations.publisher, 'publisher', 'guest')
  assert.equal((await network.members(inFile).list()).at(-1)!.account, inFile.address)
  const expected = await inFile.sign('größer')
  assert.deepEqual([await inPage.sign('größer'), signText(key, 'größer')], [expected, expected])
  const typed = {
    domain: { name: 'a' },
    types: { Note: [{ name: 'text', type: 'string' }] },
    message: { text: 'b' },
  }
  assert.equal(await inPage.signTyped(typed), await inFile.signTyped(typed))
  for (const answer of [() => null, () => `0x${'f'.repeat(130)}`, () => Promise.reject(new Error('closed'))])
    await assert.rejects((await open(answer)).sign('a'), { code: 'wallet/refused' })
})
