// What docs/features/payments.md promises, with the production figures and the real contracts. The tests share
// one chain, and each has owners of its own.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdir, readFile, stat, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { after, before, describe, test } from 'node:test'
import { gunzipSync } from 'node:zlib'
import { Interface } from 'ethers/abi'
import { getCreateAddress } from 'ethers/address'
import { Fault } from '../base/fault.ts'
import { callEdge } from '../base/io/edge-client.ts'
import { seededRandom } from '../base/random.ts'
import { MachineCheck } from '../cli/commands/edge/check-machine.ts'
import { openChainFor } from '../cli/open-chain.ts'
import { diagnoseFrom } from '../client/checks/diagnose.ts'
import type { Network } from '../client/network/network-profile.ts'
import { readSettings } from '../config/io/read-settings.ts'
import { createDashboard } from '../dashboard/server/dashboard-api.ts'
import { paymentApi } from '../features/payments/api.ts'
import { checkPayments } from '../features/payments/client/check-payments.ts'
import { paidEdges } from '../features/payments/client/paid-edges.ts'
import { Statements } from '../features/payments/client/statements.ts'
import type {
  AccountDetails,
  AccountOverview,
  EarningsDetails,
  EarningsOverview,
} from '../features/payments/overviews/payment-sums.ts'
import { publicOverviews } from '../features/payments/public-reads.ts'
import { ledgerFile, openLedgerFile } from '../features/payments/service/io/ledger.ts'
import type { CopyParts } from '../features/payments/service/io/ledger-copies.ts'
import type { PeerId } from '../overlay/peer-id.ts'
import type { Addresses } from '../registry-contract/deployment/contract-addresses.ts'
import { createChain } from '../registry-contract/io/chain-endpoint.ts'
import { claimCall, claimOf } from '../registry-contract/io/wallet/domain-claim-transactions.ts'
import { createPayment, inxtOf as inxtIn } from '../registry-contract/io/wallet/pay-with-permit.ts'
import { contractOf, grantsOn, powerCall, treasuryCall } from '../registry-contract/io/wallet/powers.ts'
import type { Wallet } from '../registry-contract/io/wallet/wallet.ts'
import { total } from '../registry-contract/payments/bills.ts'
import { fundedUntil } from '../registry-contract/payments/funds.ts'
import { accountInterface, billsOn, termsCall } from '../registry-contract/payments/io/payment-contract.ts'
import { pricesToJson } from '../registry-contract/payments/prices.ts'
import { checkReport } from '../registry-contract/payments/usage-report.ts'
import { requireNotWithdrawn } from '../services/chain/io/withdrawal-mark.ts'
import { Economy, styles, timings } from '../sim/economy/attacks.ts'
import { createDashboardClient } from './dashboard-client.ts'
import { startCommandProcess } from './e2e/command-process.ts'
import { assertOutput, stepsIn } from './manual/examples.ts'
import { type BillingEdge, httpPort, PaymentNetwork, periodS, prices } from './payment-network.ts'

const one = 10n ** 18n
const inxtOf = (wei: bigint | string): number => Number(wei) / 1e18
const near = (actual: number, expected: number): void =>
  assert.ok(Math.abs(actual - expected) <= 1e-9, `${actual} is not ${expected}`)
const deployerAccount = 9

describe('payments', () => {
  const network = new PaymentNetwork()
  const commands = startCommandProcess()
  let edges: [BillingEdge, BillingEdge, BillingEdge, BillingEdge]
  let accounts = 10

  before(async () => {
    await network.start(4)
    edges = network.edges as typeof edges
  })
  after(async () => {
    commands.stop()
    await network[Symbol.asyncDispose]()
  })

  type Owner = Wallet & { readonly account: number }
  async function newOwner(...names: string[]): Promise<Owner> {
    const account = accounts++
    const wallet = await network.chain.wallet(account)
    await network.chain.rpc.call('anvil_setBalance', [wallet.address, `0x${(100n * one).toString(16)}`])
    await network.send(await network.chain.wallet(8), 'InxtToken', 'transfer', wallet.address, 2000n * one)
    for (const name of names) await network.registerName(name, wallet)
    return { ...wallet, account }
  }
  const accept = (owner: Wallet, name: string) =>
    network.send(owner, 'EdgePayments', 'acceptName', 0, network.nodeOf(name))
  const allow = (owner: Wallet, cap: bigint, ...allowed: BillingEdge[]) => {
    const caps = new Map(allowed.map(({ entry }) => [entry, cap]))
    return owner.send({
      to: network.contracts.payments,
      data: termsCall({ from: 0, pricesMax: prices, caps }),
    })
  }
  async function deposit(owner: Wallet, amount: bigint): Promise<void> {
    await network.send(owner, 'InxtToken', 'approve', network.contracts.accounts, amount)
    await network.send(owner, 'PaymentAccounts', 'deposit', owner.address, amount)
  }
  /** The owner allows edge 0 to bill 2 INXT a period for one name. */
  async function customer(name: string, amount = 300n * one): Promise<Owner> {
    const owner = await newOwner(name)
    await deposit(owner, amount)
    await network.send(owner, 'PaymentAccounts', 'setDailyMax', 10n * one)
    await allow(owner, 2n * one, edges[0])
    await accept(owner, name)
    return owner
  }
  const billsOf = (filter: { entry?: number; payer?: string }) =>
    billsOn({ ...network.chain, payers: async () => [] }, filter)
  const paidBy = async ({ address }: Wallet): Promise<number> =>
    inxtOf(total(await billsOf({ payer: address }), ({ received }) => received)) / 0.95
  /** Edge 0 has prices, and the others only hold its copies. */
  async function freshEdges(changes: Parameters<BillingEdge['start']>[0] = {}): Promise<void> {
    for (const edge of edges) {
      await edge.loseDisk()
      await edge.start(edge === edges[0] ? changes : { isFree: true })
    }
  }
  async function inxt(...words: string[]) {
    const { code, stdout, stderr } = await commands.run([...words, '--json'])
    assert.equal(code, 0, `${words.join(' ')}: ${stdout}${stderr}`)
    return JSON.parse(stdout)
  }
  /** Runs the commands whose output a section of the guide shows. */
  async function follow(section: string, options: readonly string[]): Promise<void> {
    for (const step of await stepsIn('features/payments.md', section)) {
      if (step.output === undefined) continue
      const args = step.command.replace(/^(sudo )?inxt /, '').split(' ')
      assertOutput(step, (await commands.run([...args, ...options])).stdout)
    }
  }
  const as = async (account: number): Promise<string[]> =>
    Object.entries(await network.optionsOf(account)).flatMap(([name, value]) => [`--${name}`, value])
  const onEdge = (folder: string, addresses = join(network.chain.folder, 'addresses.json')): string[] =>
    `--data ${folder} --set chain.rpc=${network.chain.anvil.url} --set chain.addresses=${addresses}`.split(
      ' ',
    )

  const dashboardOn = (options: Awaited<ReturnType<typeof network.optionsOf>>) => {
    const profile = { version: 1, suffix: 'inxt', rpc: options.rpc, edges: [] } as unknown as Network
    return createDashboard(async () => profile, options, new Map())
  }
  const noWallet = (addresses = join(network.chain.folder, 'addresses.json')): string[] =>
    `--rpc ${network.chain.anvil.url} --addresses ${addresses}`.split(' ')

  test('an owner pays at most the caps, to allowed edges, for accepted names from then on', async () => {
    await freshEdges()
    const [edge, ...ring] = edges
    const [owner, stranger] = [await customer('capped'), await newOwner('unwanted')]
    await network.transferName('unwanted', stranger, owner)
    const steps: [site: string, gb: number, then?: () => Promise<unknown>][] = [
      ['capped', 100], // The terms begin with the next period.
      ['capped', 100_000],
      ['unwanted', 100, () => accept(owner, 'unwanted')],
      ['unwanted', 100, () => allow(owner, 0n)],
      ['capped', 100],
    ]
    for (const [site, gb, then] of steps) {
      edge.serve(site, gb)
      await then?.()
      await network.endPeriod([edge])
    }
    const span = {
      payer: owner.address,
      start: network.now - 3600 - 4 * periodS,
      end: network.now - 3600 - periodS,
    }
    const bill = ({ peerKey, wallet }: BillingEdge, amount: bigint) =>
      network.contracts.claimCall({ peerKey, owner: wallet.address }, [{ ...span, amount }])
    for (const other of ring) await assert.rejects(other.wallet.send(bill(other, 1n)), /BillAboveCap/)
    await assert.rejects(edge.wallet.send(bill(edge, 6n * one + 1n)), /BillAboveCap/)
    await assert.rejects(owner.send(bill(edge, 0n)), /EdgeWriterMismatch/, 'only the payee closes a period')
    const [claim] = await inxt('earnings', 'claim', ...onEdge(edge.folder), '--yes', '--no-bonus')
    near(await paidBy(owner), 2 + 1)
    assert.deepEqual([claim.epoch, claim.payableWei], [{ start: span.start, end: span.end }, `${3n * one}`])
    assert.deepEqual(
      await inxt('earnings', 'claim', ...onEdge(edge.folder), '--yes'),
      [],
      'nothing is due twice',
    )
  })

  test('the only priced edge of 1,000 gets 99 % of a month with accidents, at the cost of its customers', async t => {
    const [edge, ...holders] = edges
    const { rpc } = network.chain
    const members = Array.from({ length: 999 }, (_, i) => ({ peer: `edge-${i}` as PeerId }))
    for (let i = 0; i < 100_000; i++)
      network.owners.set(`other-${i}`, `0x${i.toString(16).padStart(40, '0')}`)
    // The first two edges that it asks are real.
    const asked: PeerId[] = []
    const channel: CopyParts['peers']['channel'] = {
      listen() {},
      async connect(peer, service) {
        if (!asked.includes(peer)) asked.push(peer)
        const holder = holders.slice(0, 2)[asked.indexOf(peer)]
        if (holder === undefined) throw new Fault('net/unreachable', 'the edge is down')
        return edge.node.channel.connect(holder.node.peer, service)
      },
    }
    let calls = 0
    const call = (method: string, params: readonly unknown[]) => {
      calls++
      return rpc.call(method, params)
    }
    const changes = { members: () => members, channel, rpc: { call } }
    await freshEdges(changes)
    const [host, leaver, seller] = [
      await customer('all-five'),
      await customer('leaving'),
      await customer('sold'),
    ]
    const buyer = await newOwner()
    await network.endPeriod([edge])
    const ether = await edge.wallet.balance()

    const others = [
      { service: 'storage', unit: 'byte-hours', amount: 730e9 },
      { service: 'functions', unit: 'cpu-ms', amount: 3_600_000 },
      { service: 'cache', unit: 'requests', amount: 100_000 },
      { service: 'hosting', unit: 'reserved-cpu-ms', amount: 6 * 3_600_000 },
    ] as const
    const served = { host: 0, leaver: 0, seller: 0 }
    let isReorganised = false
    for (let period = 0; period < 120; period++) {
      // The edge has been available since the period before the first: a tenth more after a week.
      const availability = 0.1 * Math.min(1, (period + 2) / 28)
      edge.serve('all-five', 20)
      for (const use of others) edge.usage.add({ ...use, site: 'all-five' })
      served.host += (0.2 + 0.02 + 0.05 + 0.03 + 0.3) * (1 + availability + 4 * 0.025)
      edge.serve('sold', 1)
      if (period < 30) served.seller += 0.01 * (1 + availability)
      if (period < 110) edge.serve('leaving', 10)
      if (period < 110) served.leaver += 0.1 * (1 + availability)
      if (period === 30) await network.transferName('sold', seller, buyer)
      if (period === 82) await network.send(leaver, 'PaymentAccounts', 'announceWithdrawal', 300n * one)
      if (period === 111) await network.send(leaver, 'PaymentAccounts', 'withdraw')
      if (period === 119) await network.send(edge.wallet, 'EdgeRegistry', 'unbond', edge.peerKey)
      if (period === 10 || period === 50) {
        // The edge is killed just before the end of the period, and the second time its disk is lost.
        edge.billing.count(network.now + periodS - 3602)
        if (period === 10) edge.serve('all-five', 20)
        if (period === 10) served.host += 0.2 * (1 + availability + 4 * 0.025)
        await (period === 10 ? edge.stop() : edge.loseDisk())
        await network.advance(1)
        await edge.start(changes)
        await edge.billing.settle(network.now)
      } else if (period > 60 && !isReorganised) {
        const [snapshot, nonce] = [await rpc.call('evm_snapshot', []), await edge.wallet.nonce()]
        await network.endPeriod([edge])
        isReorganised = (await edge.wallet.nonce()) > nonce
        if (isReorganised) await rpc.call('evm_revert', [snapshot])
      } else await network.endPeriod([edge])
    }
    edge.hasLeft = true
    await network.endPeriod([edge])
    assert.ok(isReorganised)
    const shares = [(await paidBy(host)) / served.host, (await paidBy(leaver)) / served.leaver]
    for (const share of shares) assert.ok(share >= 0.99 && share <= 1, `${shares}`)
    near(await paidBy(seller), served.seller)
    assert.equal(await paidBy(buyer), 0)

    const gasShare = (300 * inxtOf(ether - (await edge.wallet.balance()))) / served.host
    const bytes = await Promise.all(
      edges.slice(0, 2).map(async one => {
        one.stop()
        return (await stat(join(one.folder, ledgerFile))).size
      }),
    )
    t.diagnostic(JSON.stringify({ shares, gasShare, calls, bytes, asked: asked.length }))
    assert.ok(gasShare < 0.02, `gas took ${gasShare}`)
    assert.ok(calls <= 122 * (2 + 4), `${calls} calls for four accounts`)
    assert.ok(asked.length <= 8 && Math.max(...bytes) < 250_000, `${asked.length} edges, ${bytes} bytes`)
    await network.send(edge.wallet, 'EdgeRegistry', 'rebond', edge.peerKey)
    edge.hasLeft = false
  })

  test('an edge waits until it is worth the gas, and no empty or failing account blocks others', async () => {
    const [edge] = edges
    const [small, empty] = [await customer('small'), await customer('empty', 0n)]
    const [failing, paying] = [await customer('failing'), await customer('paying')]
    await freshEdges({
      wrapSender: sender => ({
        ...sender,
        async send(call, worth) {
          if (call.data.includes(failing.address.slice(2))) throw new Fault('chain/reverted', 'rejected')
          await sender.send(call, worth)
        },
      }),
    })
    await network.endPeriod([edge])
    for (let period = 0; period < 4; period++) {
      for (const site of ['empty', 'failing', 'paying']) edge.serve(site, 1000)
      edge.serve('small', 10)
      await network.endPeriod([edge])
    }
    assert.deepEqual(await Promise.all([small, empty, failing].map(paidBy)), [0, 0, 0])
    near(await paidBy(paying), 8)
    await deposit(empty, 4n * one)
    await network.endPeriod([edge])
    near(await paidBy(empty), 4)
    await deposit(empty, 100n * one)
    await network.advance(112)
    await network.endPeriod([edge])
    near(await paidBy(empty), 8)
    assert.ok((await paidBy(small)) >= 0.4, 'small amounts are collected after 28 days')

    const { balance, available, ...funds } = await network.contracts.funds(small.address)
    const until = fundedUntil({ balance, available, ...funds }, network.now)!
    near(Math.round((until - network.now) / 86_400), Math.round(inxtOf(balance - available) / 10))
    assert.ok(until < network.now + 86_400, 'the allowance of 29 days can be taken at once')
  })

  test('an edge gives credit by what an account can pay, and no lease is paid while audits fail', async () => {
    await freshEdges()
    const [edge] = edges
    const [dust, funded, stranger] = [
      await customer('dust', 10n ** 9n),
      await customer('funded'),
      await newOwner('gift'),
    ]
    await network.transferName('gift', stranger, funded)
    await network.endPeriod([edge])
    const sites = [
      ['dust', dust],
      ['funded', funded],
      ['gift', funded],
    ] as const
    const refused = async (): Promise<string[]> => {
      for (const [site] of sites) edge.serve(site, 10)
      edge.billing.count(network.now)
      await edge.billing.checkCredit(network.now, one / 100n)
      return sites.flatMap(([site, { address }]) => {
        const cause = edge.billing.causeOfRefusal(site, address)
        return cause ? `${site}: ${cause}` : []
      })
    }
    assert.deepEqual(await refused(), ['dust: balance', 'gift: name'])
    await edge.start()
    assert.deepEqual(await refused(), ['dust: balance', 'gift: name'], 'a restart gives no new credit')
    const { warnings } = await inxt('account', 'show', ...(await as(dust.account)))
    assert.match(warnings.join(), /owes edges 0\.2\d* INXT more/)
    const afterDeposit = async (amount: string): Promise<string> =>
      (await inxt('account', 'deposit', amount, ...(await as(dust.account)), '--yes')).warnings.join()
    assert.match(await afterDeposit('0.1'), /owes edges 0\.1\d* INXT more/)
    assert.doesNotMatch(await afterDeposit('10'), /owes/)
    await accept(funded, 'gift')
    assert.deepEqual(await refused(), [])
    await allow(funded, 0n)
    assert.deepEqual(await refused(), ['funded: edge', 'gift: edge'])
    const words = [...(await as(funded.account)), '--yes']
    await inxt('account', 'set', '--daily-max', '0.004', ...words)
    await allow(funded, one / 1000n, edge)
    assert.deepEqual(await refused(), ['funded: cap', 'gift: cap'])
    const { terms, dailyMaxWei } = await inxt('account', 'allow', edge.address, '--cover', ...words)
    assert.equal(BigInt(dailyMaxWei), 4n * BigInt(terms.edges[0].capWei))
    assert.deepEqual(await refused(), [])

    edge.isExcluded = true
    edge.usage.add({ service: 'storage', site: 'dust', unit: 'byte-hours', amount: 1e12 })
    edge.billing.count(network.now)
    edge.isExcluded = false
    const services = [...edge.ledger.periodsOf(dust.address, 0)].flatMap(({ uses }) =>
      uses.map(use => use.service),
    )
    assert.deepEqual(services, ['traffic'])
  })

  test('doctor fails for an account that runs out within a week, and passes after a deposit', async () => {
    const owner = await customer('timer', 60n * one)
    await using chain = await openChainFor(await network.optionsOf(owner.account))
    const states = async () => (await checkPayments(chain, undefined)).map(({ state }) => state)
    assert.deepEqual(await states(), ['failed'])
    await deposit(owner, 20n * one)
    assert.deepEqual(await states(), ['ok'])
  })

  test('doctor checks the account behind a domain, unless a second site claims it', async () => {
    const [owner, rival] = [await customer('claimant', 60n * one), await customer('rival-claimant', one)]
    const options = await network.optionsOf(rival.account)
    await using chain = await openChainFor(options)
    const profile = { version: 1, suffix: 'inxt', rpc: options.rpc, edges: [] } as unknown as Network
    const claim = (wallet: Owner, site: string) =>
      wallet.send(claimCall(chain.addresses, claimOf(chain.addresses, 'paid.test', wallet.address, site)))
    const states = async () => {
      const viewpoint = { roots: ['127.0.0.1'] }
      const { checks } = await diagnoseFrom({ network: profile, chain, viewpoint }, 'paid.test')
      return checks.filter(({ name }) => name === 'deposit').map(({ state }) => state)
    }
    await claim(owner, 'claimant')
    assert.deepEqual(await states(), ['failed'])
    await deposit(owner, 20n * one)
    assert.deepEqual(await states(), ['ok'])
    await claim(rival, 'rival-claimant')
    assert.deepEqual(await states(), [])
  })

  test('an endpoint cannot hide the bills of an account without a name from the operator', async () => {
    await freshEdges()
    const owner = await customer('resold')
    const payer = owner.address.toLowerCase()
    await network.endPeriod(edges)
    edges[0].serve('resold', 2)
    await network.endPeriod(edges)
    await inxt('earnings', 'claim', ...onEdge(edges[0].folder), '--yes')
    await network.transferName('resold', owner, await newOwner())
    const contracts = [network.contracts.accounts, network.contracts.payments].map(one => one.toLowerCase())
    let isHiding = false
    const isHidden = ({ address, topics }: { address: string; topics: string[] }) =>
      isHiding && contracts.includes(address) && topics.some(topic => topic.endsWith(payer.slice(2)))
    await using endpoint = createServer(async (request, response) => {
      const [headers, body] = [{ 'content-type': 'application/json' }, await text(request)]
      const answer = await (await fetch(network.chain.anvil.url, { method: 'POST', headers, body })).text()
      const hide = (key: string, value: unknown) =>
        key === 'result' && Array.isArray(value) ? value.filter(log => !isHidden(log)) : value
      response
        .writeHead(200, { ...headers, connection: 'close' })
        .end(JSON.stringify(JSON.parse(answer, hide)))
    }).listen(0, '127.0.0.1')
    await once(endpoint, 'listening')
    const rpc = `http://127.0.0.1:${(endpoint.address() as AddressInfo).port}`
    const words = (await as(0)).map(word => (word === network.chain.anvil.url ? rpc : word))
    const verify = () => commands.run(['earnings', 'verify', ...words, '--json'])

    const honest = await verify()
    assert.doesNotMatch(honest.stderr, /missing|incomplete/)
    assert.ok(honest.stdout.includes(payer), honest.stdout)
    isHiding = true
    const hidden = await verify()
    assert.equal(hidden.code, 2)
    assert.match(hidden.stderr, /Bills may be missing/)
    edges[0].stop()
    const unproved = await verify()
    assert.equal(unproved.code, 2)
    assert.match(unproved.stderr, /may be incomplete: \S+ did not say which accounts/)
  })

  test('commands and the dashboard choose edges, show the use to its owner alone, and drop an outlier', async () => {
    for (const edge of edges) {
      await edge.loseDisk()
      await edge.start()
    }
    const owner = await newOwner('shop')
    const words = await as(owner.account)
    edges[3].isExcluded = true
    const account = await inxt('account', 'deposit', '240', ...words, '--yes')
    edges[3].isExcluded = false
    await follow('For owners of sites', words)
    const allowed = (shown: typeof account) => shown.terms.edges.map(({ address }: BillingEdge) => address)
    assert.deepEqual(
      allowed(account),
      edges.slice(0, 3).map(({ address }) => address),
    )
    assert.deepEqual(account.names, [{ name: 'shop', isAccepted: true }])
    assert.deepEqual(
      [account.terms.pricesMaxWei, account.terms.edges[0].capWei],
      [pricesToJson(prices), `${(2n * one) / 3n}`],
    )
    assert.equal(
      allowed(await inxt('account', 'allow', edges[3].address, '--cap', '1', ...words, '--yes')).length,
      4,
    )
    await network.endPeriod(edges)
    for (const [i, edge] of edges.entries()) edge.serve('shop', [2, 3, 4, 90][i]!)
    await network.endPeriod(edges)

    const shown = await inxt('earnings', 'show', ...onEdge(edges[0].folder))
    const costs = shown.claims[0].uses.map(({ service, wei }: Record<string, string>) => `${service} ${wei}`)
    assert.deepEqual(costs, [`traffic ${one / 50n}`, `availability bonus ${(one * 2n) / 50n / 280n}`])
    await follow('For operators of edges', onEdge(edges[0].folder))
    await follow('Check the bills', words)
    const review = await inxt('account', 'review', '--drop', ...words, '--yes')
    assert.deepEqual(review.edges.at(-1).problems, ['counts 30 times the usual traffic'])
    assert.deepEqual(review.dropped, [edges[3].entry])
    const perPeriod = 0.99 * (1 + 2 / 280)
    const expected = network.now + (240 / perPeriod - 1) * periodS
    assert.ok(Math.abs(Date.parse(review.expectedUntil) / 1000 - expected) < 3600, review.expectedUntil)

    const options = await network.optionsOf(owner.account)
    await using dashboard = dashboardOn(options)
    const client = createDashboardClient(dashboard)
    const act = async <Result>(wallet: Wallet, name: string, fields: object): Promise<Result> => {
      const event = await client.act(wallet, name, fields)
      assert.ok('result' in event, JSON.stringify(event))
      return event.result as Result
    }
    assert.match((await client.post('/do/review-account', {})).text, /You are not signed in/)
    await client.signIn(edges[1].wallet)
    assert.match(
      JSON.stringify(await client.act(edges[1].wallet, 'claim-earnings', { edge: edges[0].address })),
      /does not belong/,
    )
    const earned = await act<EarningsDetails>(edges[1].wallet, 'claim-earnings', { edge: edges[1].address })
    assert.equal(earned.dueWei, '0')
    near(inxtOf(earned.monthWei), 120 * (await paidBy(owner)))
    const attempts = await Promise.all(
      ['', ''].map(passphrase => client.post('/sign-in/local', { passphrase })),
    )
    assert.equal(attempts.filter(({ text }) => text.includes('Another passphrase')).length, 1)
    await client.signInLocally('')
    const { spending } = await act<AccountDetails>(owner, 'review-account', {})
    assert.deepEqual(
      [spending[0]!.site, inxtOf(spending[0]!.wei), spending[0]!.receipts!.length],
      ['shop', 0.99, 4],
    )
    for (const [name, amount] of Object.entries({ deposit: '1', 'set-daily-max': '2', withdraw: '1.5' }))
      await act(owner, name, { amount })
    const overview = JSON.parse(await client.get('/account')) as AccountOverview
    assert.deepEqual([overview.dailyMaxWei, overview.withdrawal?.wei], [`${2n * one}`, `${(3n * one) / 2n}`])
    assert.doesNotMatch(await client.get('/spending.csv'), /shop/)
    assert.equal(overview.warnsFrom, overview.fundedUntil! - 7 * 86_400_000)
    const [{ wei }] = overview.spending as [AccountOverview['spending'][number]]
    const billed = JSON.parse(await client.get(`/earnings?edge=${edges[1].address}`)) as EarningsOverview
    assert.deepEqual([billed.days, billed.monthWei], [overview.spending, `${120n * BigInt(wei)}`])
    const page = publicOverviews({ ...network.chain, registeredEdges: assert.fail })
    assert.deepEqual((await page.account(owner.address, network.now)).spending, overview.spending)

    const [verified] = await inxt('earnings', 'verify', ...words)
    assert.deepEqual([verified.address, verified.recomputed], [edges[1].address, verified.claimed])
    const unproved = await commands.run(['earnings', 'verify', ...noWallet(), '--json'])
    assert.equal(unproved.code, 2)
    assert.match(unproved.stderr, /may be incomplete: without a wallet/)
    const listed = JSON.parse(unproved.stdout).at(-1)
    assert.deepEqual(
      [listed.claimed, listed.recomputed, listed.unchecked],
      [verified.claimed, null, 'private'],
    )
    const { peerKey, wallet } = edges[2]
    const padded = { payer: owner.address, ...verified.epoch, amount: one / 2n }
    await wallet.send(network.contracts.claimCall({ peerKey, owner: wallet.address }, [padded]))
    assert.equal((await commands.run(['earnings', 'verify', ...words])).code, 1)
    assert.match((await commands.run(['account', 'review', ...words])).stdout, /billed 0\.459\d+ INXT more/)

    await inxt('account', 'drop', edges[2].address, ...words, '--yes')
    const kept = await inxt('account', 'allow', '--keep', ...words, '--yes')
    assert.deepEqual([allowed(kept).length, kept.transaction], [2, undefined], 'dropped edges stay out')
    assert.equal(allowed(await inxt('account', 'allow', '--count', '1', ...words, '--yes')).length, 1)
    assert.deepEqual(
      allowed(await inxt('account', 'allow', '--keep', ...words, '--yes')),
      edges.slice(0, 2).map(({ address }) => address),
    )
    assert.equal((await inxt('account', 'accept', ...words, '--yes')).transaction, undefined)
    assert.match(
      (await commands.run(['account', 'accept', 'capped', ...words])).stderr,
      /does not own the name/,
    )

    // The account becomes a contract that accepts every signature (ERC-1271).
    const asSigner = ['account', 'review', ...(await as(0)), '--account', owner.address]
    await network.chain.rpc.call('anvil_setCode', [owner.address, '0x631626ba7e60e01b60005260206000f3'])
    assert.equal((await inxt(...asSigner)).edges[0].trafficWei, `${one / 50n}`)

    await using chain = await openChainFor(options)
    const statements = await Statements.open(chain, edges[1].wallet)
    const [first] = await paidEdges(chain, network.contracts)
    assert.deepEqual((await statements.own(first!)).periods, [])
    await assert.rejects(statements.all(first!), /neither the owner nor the operator key/)
    const plain = { address: edges[0].address, httpPort }
    const body = { from: 0, hasAllPayers: false, next: null }
    await assert.rejects(callEdge(plain, paymentApi.statement, { body }), /needs the encrypted channel/)
    const { reports } = await callEdge(plain, paymentApi.reports, { query: { until: network.now } })
    assert.deepEqual(
      reports.map(report => [checkReport(report).peerKey, (report as { uses: unknown }).uses]),
      [[edges[0].peerKey, undefined]],
    )
  })

  test('under the payment contract of release 42b76520, an owner can only withdraw the deposit', async () => {
    const { chain } = network
    const [governor, owner] = [await chain.wallet(deployerAccount), await newOwner('veteran')]
    const fixture = new URL('../registry-contract/test/released-payments.json.gz', import.meta.url)
    const released = JSON.parse(gunzipSync(await readFile(fixture)).toString())
    const create = async (name: string, values: unknown[]) => {
      const data = released[name].bytecode + new Interface(released[name].abi).encodeDeploy(values).slice(2)
      const { contract, blockNumber } = await governor.send({ data })
      const codeHash = (await createChain(chain.rpc).codeHash(contract!))!
      return { address: contract!, codeHash, creationHash: '0'.repeat(64), blockNumber }
    }
    const collector = getCreateAddress({ from: governor.address, nonce: (await governor.nonce()) + 1 })
    const token = chain.addresses.contracts.InxtToken.address
    const PaymentAccounts = await create('PaymentAccounts', [
      token,
      governor.address,
      collector,
      7 * 86_400,
      periodS,
    ])
    const EdgePayments = await create('EdgePayments', [PaymentAccounts.address, 500, one / 400_000n])
    const { paymentFormat: _, contracts, ...rest } = chain.addresses
    const folder = join(chain.folder, 'released')
    const file = join(folder, '31337.json')
    await mkdir(folder)
    const addresses: Addresses = { ...rest, contracts: { ...contracts, PaymentAccounts, EdgePayments } }
    await writeFile(file, JSON.stringify(addresses))
    const options = [...(await as(owner.account)), '--addresses', file]
    const payment = createPayment({ wallet: owner, token })
    const deposit = accountInterface.encodeFunctionData('deposit', [owner.address, 300n * one])
    await payment.pay(
      { address: PaymentAccounts.address, calls: accountInterface },
      [deposit],
      async () => 300n * one,
    )
    assert.equal((await inxt('account', 'show', ...options)).balanceWei, `${300n * one}`)
    await edges[0].start()
    for (const words of [
      ['account', 'deposit', '1', ...options, '--yes'],
      ['account', 'set', '--daily-max', '1', ...options, '--yes'],
      ['account', 'allow', ...options, '--yes'],
      ['account', 'review', ...options],
      ['earnings', 'claim', ...onEdge(edges[0].folder, file), '--yes'],
      ['earnings', 'verify', ...noWallet(file)],
    ])
      assert.match((await commands.run(words)).stderr, /too old for payments to edges/, words.join(' '))
    const before = await inxtIn(owner, token, owner.address)
    await inxt('account', 'withdraw', ...options, '--yes')
    await network.advance(29)
    assert.equal((await inxt('account', 'withdraw', ...options, '--yes')).balanceWei, '0')
    assert.equal((await inxtIn(owner, token, owner.address)) - before, 300n * one)
  })

  test('doctor fails if an edge with prices has no ETH to collect them', async () => {
    const { folder, wallet } = edges[3]
    await edges[3].start()
    const funds = async (wei: bigint, prices: string): Promise<string> => {
      await network.chain.rpc.call('anvil_setBalance', [wallet.address, `0x${wei.toString(16)}`])
      await using chain = await openChainFor(await network.optionsOf(3))
      const { settings } = await readSettings({ preset: 'internet', set: [`payments.prices=${prices}`] })
      const edge = {
        settings,
        folder,
        chain,
        operator: wallet.address,
        peerKey: edges[3].peerKey,
        others: [],
      }
      return (await new MachineCheck(edge).checkFunds(chain)).state
    }
    assert.deepEqual(
      [await funds(0n, 'gb=1'), await funds(0n, ''), await funds(one, 'gb=1')],
      ['failed', 'warning', 'ok'],
    )
  })

  test('`edge leave` collects before it withdraws the stake, and gives nothing up unasked', async () => {
    const edge = edges[3]
    const [paying, empty] = [await customer('last-paying'), await customer('last-empty', 0n)]
    for (const owner of [paying, empty]) await allow(owner, 2n * one, edge)
    await edge.start({ wrapSender: sender => ({ ...sender, gasPrice: async () => one }) })
    await network.endPeriod([edge])
    for (const site of ['last-paying', 'last-empty']) edge.serve(site, 1000)
    await network.endPeriod([edge])
    edge.stop()
    await network.send(edge.wallet, 'EdgeRegistry', 'unbond', edge.peerKey)
    await network.advance(1)
    assert.equal(await paidBy(paying), 0)
    const leave = ['edge', 'leave', ...onEdge(edge.folder), '--yes']
    const { code, stderr } = await commands.run(leave)
    assert.match(stderr, /owners cannot pay 2 INXT[\s\S]*--discard-earnings/)
    assert.notEqual(code, 0)
    near(await paidBy(paying), 2)
    const snapshot = await network.chain.rpc.call('evm_snapshot', [])
    assert.equal((await inxt(...leave, '--discard-earnings')).stakeWei, '0')
    await network.chain.rpc.call('evm_revert', [snapshot])
    await deposit(empty, 10n * one)
    // The ledger of an edge that has left within its first period names no owner.
    using database = await openLedgerFile(edge.folder)
    assert.equal(database.prepare("DELETE FROM state2 WHERE name = 'owner'").run().changes, 1)
    const { stakeWei, collectedWei } = await inxt(...leave)
    assert.deepEqual([stakeWei, collectedWei], ['0', `${2n * one}`])
    assert.throws(() => requireNotWithdrawn(edge.folder), { code: 'chain/edge-left' })
  })

  test('the simulated attacker gets the caps of allowed edges at most, and otherwise nothing', async () => {
    const economy = await Economy.open(network.chain, seededRandom(1), {
      deposit: 1000n * one,
      edgesMax: 2,
      honestMax: 6,
    })
    const base = { honestEdges: 6, edges: 2, networks: 2, registered: timings[0], bills: styles[2] }
    const silent = await economy.run(base)
    assert.ok(
      Math.abs(silent.takenInxt - 0.95 * silent.capsInxt) < 1e-6 && silent.gainInxt > 0,
      JSON.stringify(silent),
    )
    const dropped = await economy.run({ ...base, networks: 1, bills: styles[0] })
    assert.ok(dropped.allowedEdges === 1 && dropped.takenInxt < dropped.capsInxt / 4, JSON.stringify(dropped))
    assert.equal((await economy.run({ ...base, registered: timings[2] })).takenInxt, 0)
  })

  test('governors announce changes of power, and a spender pays from the treasury', async () => {
    const { chain } = network
    const { Treasury, InxtToken } = chain.addresses.contracts
    const [treasury, governor] = [Treasury!.address, await chain.wallet(deployerAccount)]
    const stranger = edges[1].wallet.address
    const now = await governor.now()
    await governor.send(powerCall(treasury, 'grant', 'spender', stranger))
    await governor.send(powerCall(treasury, 'lock', 'governor', ''))
    const grants = (await grantsOn(chain.rpc, chain.addresses, now)).filter(
      ({ contract }) => contract === 'Treasury',
    )
    const announced = grants.find(({ holder }) => holder === stranger)!
    assert.ok(announced.power === 'spender' && announced.startsAt > now + 29 * 86_400)
    assert.ok(grants.find(({ power }) => power === 'governor')?.isLocked)

    await using opened = await openChainFor(await network.optionsOf(deployerAccount))
    const before = (await opened.balancesOf(stranger)).inxt
    await governor.send(treasuryCall(treasury, InxtToken.address, stranger, one))
    assert.equal((await opened.balancesOf(stranger)).inxt - before, one)
    assert.throws(() => contractOf('governor'), { code: 'input/invalid' })
    assert.equal(contractOf('governor', 'treasury'), 'Treasury')
  })
})
