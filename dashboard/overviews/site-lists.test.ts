import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ownSites } from '../../client/names/own-sites.ts'
import { siteHistory } from '../../client/publish/version-history.ts'
import type { OpenChain } from '../../client/wallet/chain-access.ts'
import { newPrivateKey, TestNetwork } from '../../registry-contract/built-in/io/testing-network.ts'
import { teamCall } from '../../registry-contract/built-in/team-changes.ts'
import type { Rpc } from '../../registry-contract/io/json-rpc.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { latestLogsMethod, readNames } from '../../registry-contract/io/read-names.ts'
import { createReader } from '../../registry-contract/io/wallet/contract-reader.ts'
import { NameTransactions } from '../../registry-contract/io/wallet/name-transactions.ts'
import { AccountSites, publicationTimes } from './site-pages.ts'

const hashOf = (byte: string): string => `0xe30101701220${byte.repeat(32)}`

/** The chain lists the methods that it was asked for. */
function countingChain({ addresses, edges: [edge] }: TestNetwork) {
  const methods: string[] = []
  const { rpc: own } = edge!
  const rpc: Rpc = {
    ...own,
    async request(method, params) {
      methods.push(method)
      return own.request(method, params)
    },
    async call(method, params) {
      methods.push(method)
      return own.call(method, params)
    },
  }
  const reader = createReader({ rpc, chainId: addresses.chainId })
  return { methods, chain: { rpc, reader, addresses, edges: [] } as unknown as OpenChain }
}

test('the lists of sites take no request for each site, before and after a conversion', async () => {
  await using network = await TestNetwork.found()
  const wallet = await network.edges[0]!.wallet()
  const names = new NameTransactions({ wallet, addresses: network.addresses })
  const { chain, methods } = countingChain(network)
  const labels: string[] = []
  const requestsFor = async (count: number): Promise<string[]> => {
    while (labels.length < count) {
      labels.push(`site${labels.length}`)
      await names.register(labels.at(-1)!)
    }
    methods.length = 0
    assert.equal((await ownSites(chain, wallet.address)).length, count)
    assert.equal((await new AccountSites(chain, wallet.address).page('', 0, 12)).sites.length, count)
    await publicationTimes(chain, labels)
    return methods.toSorted()
  }
  assert.deepEqual(await requestsFor(1), await requestsFor(3))
  await wallet.send(teamCall({ kind: 'founded', administrators: [] }))
  assert.deepEqual(await requestsFor(3), await requestsFor(6))

  methods.length = 0
  const thousand = Array.from({ length: 1000 }, (_, i) => `site${999 - i}`)
  const registered = (await readNames(chain, thousand)).filter(({ expiresAt }) => expiresAt > 0)
  assert.deepEqual(
    registered.map(({ label }) => label),
    labels.toReversed(),
  )
  assert.deepEqual(methods, [latestLogsMethod, latestLogsMethod])
})

test('the newest events give the records and times of the contract', async () => {
  await using network = await TestNetwork.found()
  const edge = network.edges[0]!
  const [wallet, guest] = await Promise.all([edge.wallet(), edge.wallet(newPrivateKey())])
  await network.members(guest).join(guest, network.invitations.publisher, 'publisher', 'guest')
  const { addresses } = network
  const names = new NameTransactions({ wallet, addresses })
  for (const label of ['changed', 'given', 'empty']) await names.register(label)
  for (const label of ['changed', 'given']) {
    await names.setDelegate(label, guest.address)
    await names.setZoneDelegate(label, guest.address)
    for (const byte of ['11', '22']) await names.setContenthash(label, hashOf(byte))
  }
  await names.setZonehash('changed', hashOf('33'))
  await names.transfer('given', guest.address)
  await new NameTransactions({ wallet: guest, addresses }).setContenthash('given', '0x')

  const labels = ['given', 'free', 'changed', 'empty']
  const { chain } = countingChain(network)
  for (const [i, found] of (await readNames(chain, labels)).entries())
    assert.partialDeepStrictEqual(found, {
      label: labels[i],
      ...(await readName(wallet, addresses, labels[i]!)),
    })
  const timeOf = async (label: string) => (await siteHistory(chain, label, 1))[0]!.at
  assert.deepEqual(await publicationTimes(chain, labels), {
    given: await timeOf('given'),
    changed: await timeOf('changed'),
  })
})
