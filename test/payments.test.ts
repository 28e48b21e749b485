// The whole path of a payment on a real chain: owners deposit, sites are used, edges report it to each other, approve
// each other's vouchers and are paid. Each edge here is only its payment part, behind a server for its routes.

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { promisify } from 'node:util'
import { Interface } from 'ethers/abi'
import { edgeApi } from '../base/api/edge.ts'
import { paymentApi } from '../base/api/payments.ts'
import { toHex } from '../base/bytes.ts'
import { callEdge } from '../base/io/edge-client.ts'
import { eventually } from '../base/io/eventually.ts'
import { silentLog } from '../base/io/log.ts'
import { createMeter } from '../base/meter.ts'
import type { Usage } from '../base/usage.ts'
import { createDashboard } from '../cli/dashboard/dashboard-api.ts'
import { openPaymentOverviews } from '../client/dashboard/open-payment-overviews.ts'
import { type AccountOverview, type EarningsOverview, spendingCsv } from '../client/dashboard/payment-sums.ts'
import { PublicNetwork } from '../client/dashboard/public-network.ts'
import type { Network } from '../client/network-profile.ts'
import { chooseApprovers } from '../client/payments/choose-approvers.ts'
import { approvedClaim, type Claim, type Unpaid, unpaidEarnings } from '../client/payments/claim-earnings.ts'
import { verifyPayments } from '../client/payments/verify-payments.ts'
import { type OpenChain, openChain } from '../client/wallet/chain-access.ts'
import { readSettings } from '../config/io/read-settings.ts'
import { openPayments } from '../daemon/payments/payments.ts'
import { type Identity, openIdentity } from '../overlay/io/identity.ts'
import { tokenCalls } from '../registry-contract/deployment/contract-functions.ts'
import { devnetMnemonic } from '../registry-contract/io/deployment/anvil.ts'
import { type Devchain, startDevchain } from '../registry-contract/io/deployment/testing-chain.ts'
import { createPayment } from '../registry-contract/io/wallet/pay-with-permit.ts'
import { contractOf, grantsOn, powerCall, treasuryCall } from '../registry-contract/io/wallet/powers.ts'
import type { Wallet } from '../registry-contract/io/wallet/wallet.ts'
import { withoutBonus } from '../registry-contract/payments/calculate-earnings.ts'
import { accountInterface, paymentContracts } from '../registry-contract/payments/io/payment-contract.ts'
import { reportBytes } from '../registry-contract/payments/usage-report.ts'
import { requestText } from '../registry-contract/payments/voucher.ts'
import { createDashboardClient } from './dashboard-client.ts'
import { serveRoutes } from './serve-routes.ts'

const execute = promisify(execFile)
const edgeCount = 4
const httpPort = 39_380
const addressOf = (edge: number): string => `127.0.46.${edge + 1}`
const one = 10n ** 18n
/** The owner of the sites. Accounts 0 to 3 are those of the edges. */
const ownerAccount = 5
/** It governs the contracts. */
const deployerAccount = 9

interface TestEdge {
  readonly identity: Identity
  readonly peerKey: string
  readonly wallet: Wallet
  /** Counts traffic of `mysite`. */
  use(bytes: number): void
}

describe('payments', () => {
  const stack = new AsyncDisposableStack()
  let chain: Devchain
  let edges: TestEdge[]
  let opened: OpenChain
  let owner: Wallet

  const start = async (edge: number): Promise<TestEdge & { uses: Usage }> => {
    const folder = join(chain.folder, `edge-${edge}`)
    await mkdir(folder)
    await writeFile(
      join(folder, 'operator.json'),
      JSON.stringify({ mnemonic: devnetMnemonic, account: edge }),
    )
    const identity = await openIdentity(join(folder, 'identity.pem'))
    const peerKey = `0x${toHex(identity.publicKey)}`
    const ports = { dnsPort: 53, httpPort, httpsPort: 0, overlayPort: 4001 }
    const operator = await chain.operator(edge)
    await operator.registerEdge({ peerKey, address: addressOf(edge), ...ports }, identity.sign)
    const uses: Usage = { service: 'traffic', site: 'mysite', unit: 'bytes', amount: 0 }
    const wallet = await chain.wallet(edge)
    return {
      identity,
      peerKey,
      wallet,
      use: bytes => Object.assign(uses, { amount: uses.amount + bytes }),
      uses,
    }
  }
  /** What `openPayments` needs of the parts of an edge. */
  const open = async (edge: TestEdge & { uses?: Usage }, i: number): Promise<void> => {
    const { settings } = await readSettings({ preset: 'devnet', set: ['payments.prices=gb=10'] })
    const registered = edges.map((one, k) => ({
      peerKey: one.peerKey,
      owner: one.wallet.address,
      address: addressOf(k),
      ipv6: '',
      httpPort,
      peer: one.identity.id,
    }))
    const usage = { add() {}, onCollect() {}, days: () => ['2026-12-23'], read: () => [edge.uses!] }
    const folder = join(chain.folder, `edge-${i}`)
    const context = { settings, folder, log: silentLog, meter: createMeter(), usage, stack }
    const registry = { edges: () => registered }
    const { id: peer, publicKey, sign } = edge.identity
    const network = {
      members: () => registered,
      name: (label: string) => (label === 'mysite' ? { owner: owner.address } : undefined),
      overlay: { peer, publicKey, sign, rttMs: () => 1 },
    }
    const parts = [
      { addresses: chain.addresses, endpoints: [chain.rpc], follower: { registry } },
      network,
      { of: () => ({ evidence: [{ kind: 'verified-data', count: 1, at: 0 }] }) },
    ] as unknown as Parameters<typeof openPayments> extends [unknown, ...infer Rest] ? Rest : never
    const { routes } = await openPayments(context as unknown as Parameters<typeof openPayments>[0], ...parts)
    await serveRoutes(routes, addressOf(i), httpPort, stack)
  }

  before(async () => {
    chain = await startDevchain({}, { commitmentAgeMinS: 0 }, { periodS: 1, withdrawalS: 1 })
    stack.defer(() => chain.stop())
    owner = await chain.wallet(ownerAccount)
    edges = []
    for (let i = 0; i < edgeCount; i++) edges.push(await start(i))
    const walletFile = join(chain.folder, 'owner.json')
    await writeFile(walletFile, JSON.stringify({ mnemonic: devnetMnemonic, account: ownerAccount }))
    const passphrase = async (): Promise<string> => ''
    opened = await openChain({ rpc: chain.anvil.url, addresses: chain.addresses, walletFile, passphrase })
    stack.defer(() => opened[Symbol.asyncDispose]())
    await Promise.all(edges.map(open))
  })
  after(() => stack.disposeAsync())

  const now = (): number => Math.floor(Date.now() / 1000)
  /** The price of what the edge served. The bonus grows with each period in which the others saw it. */
  const servedWei = ({ earnings }: Claim): bigint =>
    earnings.reduce((sum, earning) => sum + withoutBonus(earning).amount, 0n)
  /**
   * Edges report at the end of a period, and late on a busy machine: what is used meanwhile counts for the period
   * before. After this, it counts for one that begins after now.
   */
  const awaitReports = async (): Promise<void> => {
    const from = Math.max(await opened.reader.now(), now())
    const query = { from, until: from + 3600 }
    await eventually('all edges report', async () => {
      const { reports } = await callEdge({ address: addressOf(0), httpPort }, paymentApi.reports, { query })
      return new Set(reports.map(report => (report as { peerKey: string }).peerKey)).size === edgeCount
    })
  }
  /** What the edge can collect, when all periods with its use have ended. */
  const awaitDue = async (edge: TestEdge, wei: bigint): Promise<Unpaid> => {
    let found: Unpaid | undefined
    await eventually(`${wei} wei are due`, async () => {
      found = await unpaidEarnings(opened, edge.peerKey, now())
      return found.claims[0] !== undefined && servedWei(found.claims[0]) === wei
    })
    return found!
  }

  test('an owner deposits, sites are used, edges are paid, and everybody can check it', async () => {
    const { accounts } = paymentContracts(chain.addresses)
    const { needed, keys } = await chooseApprovers(opened)
    assert.deepEqual([needed, keys.length], [2, 3])
    const payment = createPayment({ wallet: owner, token: chain.addresses.contracts.InxtToken.address })
    const calls = [
      accountInterface.encodeFunctionData('deposit', [owner.address, 100n * one]),
      accountInterface.encodeFunctionData('setDailyMax', [10n * one]),
      accountInterface.encodeFunctionData('setApprovers', [[needed, keys]]),
    ]
    await payment.pay({ address: accounts, calls: accountInterface }, calls, async () => 100n * one)
    await awaitReports()

    const bytes = [1_000_000, 2_500_000, 7, 0]
    for (const [i, edge] of edges.entries()) edge.use(bytes[i]!)
    const served = bytes.map(amount => BigInt(amount) * 10n * 10n ** 9n)
    const expected: bigint[] = []
    let paid = 0n
    for (const [i, edge] of edges.entries()) {
      const before = (await opened.balancesOf(edge.wallet.address)).inxt
      if (served[i] === 0n) continue
      const unpaid = await awaitDue(edge, served[i]!)
      expected[i] = unpaid.claims[0]!.payable
      const [least, most] = [served[i]!, (served[i]! * 11n) / 10n]
      assert.ok(expected[i]! >= least && expected[i]! <= most, `${expected[i]} for ${least}`)
      await edge.wallet.send(await approvedClaim(opened, unpaid, unpaid.claims[0]!, edge.wallet))
      const received = (await opened.balancesOf(edge.wallet.address)).inxt - before
      assert.equal(received, expected[i]! - (expected[i]! * 500n) / 10_000n)
      paid += expected[i]!
      assert.deepEqual((await unpaidEarnings(opened, edge.peerKey, now())).claims, [], 'nothing is due twice')
    }
    const verified = await verifyPayments(opened)
    assert.deepEqual(
      verified.map(({ peerKey, claimed, recomputed }) => [peerKey, claimed, recomputed]),
      edges.slice(0, 3).map(({ peerKey }, i) => [peerKey, expected[i], expected[i]]),
    )
    const account = await openPaymentOverviews(opened).account(owner.address, now())
    assert.equal(account.balanceWei, `${100n * one - paid}`)
    assert.equal(
      account.spending.reduce((sum, { wei }) => sum + BigInt(wei), 0n),
      paid,
    )
    const [head, traffic] = spendingCsv(account.spending).split('\r\n')
    assert.equal(head, 'day,site,service,INXT')
    assert.match(traffic!, /^[\d-]+,mysite,traffic,0\.03500007\d+$/)
    const earned = await openPaymentOverviews(opened).earnings(addressOf(1), now())
    assert.deepEqual([earned.dueWei, earned.verified], ['0', { by: 3, of: 3 }])
  })

  test('the dashboard shows account and earnings, and the spending as a table', async () => {
    const options = {
      rpc: chain.anvil.url,
      addresses: join(chain.folder, 'addresses.json'),
      wallet: join(chain.folder, 'owner.json'),
    }
    await using dashboard = createDashboard(async () => assert.fail(), options, new Map())
    const { get } = createDashboardClient(dashboard)
    const account = JSON.parse(await get('/account')) as AccountOverview
    assert.equal(account.address, owner.address)
    assert.equal(await get(`/spending.csv?address=${owner.address}`), spendingCsv(account.spending))
    const earnings = JSON.parse(await get(`/earnings?edge=${addressOf(0)}`)) as EarningsOverview
    assert.equal(earnings.payments.length, 1)
  })

  test('a page without a server reads the same from edges and chain', async () => {
    const edge = { address: addressOf(0), httpPort }
    const network = new PublicNetwork({
      suffix: 'inxt',
      addresses: chain.addresses,
      rpc: chain.rpc,
      async askAny(target) {
        if (target !== edgeApi.edges.path) {
          const response = await fetch(`http://${edge.address}:${httpPort}${target}`)
          return { status: response.status, text: await response.text() }
        }
        const ports = { httpPort, httpsPort: 0, dnsPort: 0, overlayPort: 0 }
        const entries = edges.map(({ peerKey, wallet }, i) => ({
          peerKey,
          owner: wallet.address,
          addresses: [addressOf(i)],
          ...ports,
        }))
        return { status: 200, text: JSON.stringify({ edges: entries }) }
      },
    })
    const at = now()
    const spent = await network.payments.account(owner.address, at)
    assert.deepEqual(spent, await openPaymentOverviews(opened).account(owner.address, at))
    const earned = await network.payments.earnings(addressOf(1), at)
    assert.deepEqual(earned, await openPaymentOverviews(opened).earnings(addressOf(1), at))
    assert.equal(earned.payments.length, 1)

    const row = { ...spent.spending[0]!, payer: owner.address, edge: undefined }
    const receipts = await network.payments.receipts(row, at)
    assert.deepEqual(receipts, await openPaymentOverviews(opened).receipts(row, at))
    const sum = receipts.reduce((all, { wei }) => all + BigInt(wei), 0n)
    assert.equal(`${sum}`, row.wei, 'receipts have the sum of their row')
    await assert.rejects(network.payments.earnings('192.0.2.1', at), { code: 'input/invalid' })
  })

  test('the wallet file of the machine signs in, and pays', async () => {
    const network = { version: 1, suffix: 'inxt', rpc: chain.anvil.url, edges: [] } as unknown as Network
    const options = {
      rpc: chain.anvil.url,
      addresses: join(chain.folder, 'addresses.json'),
      wallet: join(chain.folder, 'owner.json'),
    }
    await using dashboard = createDashboard(async () => network, options, new Map())
    const client = createDashboardClient(dashboard)
    assert.deepEqual(JSON.parse(await client.get('/local-wallet')), {
      address: owner.address,
      isEncrypted: false,
    })
    const attempts = await Promise.all(
      ['', ''].map(passphrase => client.post('/sign-in/local', { passphrase })),
    )
    assert.equal(attempts.filter(({ text }) => text.includes('Another passphrase')).length, 1)
    await client.signInLocally('')
    assert.equal(JSON.parse(await client.get('/visitor')).address, owner.address)
    const before = JSON.parse(await client.get('/account')) as AccountOverview
    assert.ok('result' in (await client.act(owner, 'deposit', { amount: '1' })))
    const after = JSON.parse(await client.get('/account')) as AccountOverview
    assert.equal(BigInt(after.balanceWei) - BigInt(before.balanceWei), one)
  })

  test('a wallet in the browser deposits, and collects the earnings of its own edge only', async () => {
    const [{ wallet, use }] = edges as [TestEdge]
    use(1_000_000)
    const due = await awaitDue(edges[0]!, 10n ** 16n)
    const network = { version: 1, suffix: 'inxt', rpc: chain.anvil.url, edges: [] } as unknown as Network
    const options = { rpc: chain.anvil.url, addresses: join(chain.folder, 'addresses.json') }
    await using dashboard = createDashboard(async () => network, options, new Map())
    const client = createDashboardClient(dashboard)
    assert.match((await client.post('/do/deposit', { amount: '5' })).text, /You are not signed in/)
    await client.signIn(wallet)
    assert.deepEqual(JSON.parse(await client.get('/visitor')).edges, [addressOf(0)])

    const deposited = await client.act(wallet, 'deposit', { amount: '5' })
    assert.ok('result' in deposited, JSON.stringify(deposited))
    const account = JSON.parse(await client.get(`/account?address=${wallet.address}`)) as AccountOverview
    assert.equal(account.balanceWei, `${5n * one}`)
    for (const [name, amount] of Object.entries({ 'set-daily-max': '2', withdraw: '1.5' })) {
      const changed = await client.act(wallet, name, { amount })
      assert.ok('result' in changed, JSON.stringify(changed))
    }
    const after = JSON.parse(await client.get(`/account?address=${wallet.address}`)) as AccountOverview
    assert.deepEqual([after.dailyMaxWei, after.withdrawal?.wei], [`${2n * one}`, `${(3n * one) / 2n}`])

    const refused = await client.act(wallet, 'claim-earnings', { edge: addressOf(1) })
    assert.match(JSON.stringify(refused), /does not belong to/)
    assert.deepEqual(await client.act(wallet, 'claim-earnings', { edge: addressOf(0) }), {
      result: { claims: due.claims.length },
    })
    const { dueWei } = JSON.parse(await client.get(`/earnings?edge=${addressOf(0)}`)) as EarningsOverview
    assert.equal(dueWei, '0')
  })

  test('the commands show, collect and verify earnings', async () => {
    const [, , edge] = edges
    edge!.use(2_000_000)
    await awaitDue(edge!, 2n * 10n ** 16n)
    const [rpc, addresses] = [chain.anvil.url, join(chain.folder, 'addresses.json')]
    const data = join(chain.folder, 'edge-2')
    const own = `--data ${data} --set chain.rpc=${rpc} --set chain.addresses=${addresses}`.split(' ')
    const program = join(import.meta.dirname, '..', 'cli', 'inxt.mjs')
    const inxt = async (...words: string[]): Promise<string> =>
      (await execute(process.execPath, [program, ...words])).stdout
    assert.match(await inxt('earnings', 'show', ...own), /mysite +traffic +bytes +2,000,000 +0\.02/)
    const [claim] = JSON.parse(await inxt('earnings', 'claim', ...own, '--yes', '--json'))
    assert.equal(claim.payableWei, claim.earnedWei)
    const verified = JSON.parse(
      await inxt('earnings', 'verify', '--rpc', rpc, '--addresses', addresses, '--json'),
    )
    const { epoch, claimed, recomputed } = verified.at(-1)
    assert.deepEqual([epoch, claimed, recomputed], [claim.epoch, claim.earnedWei, claim.earnedWei])
  })

  test('what was used before a change of approvers is signed by the former ones', async () => {
    const { accounts } = paymentContracts(chain.addresses)
    const [edge] = edges
    edge!.use(1_000_000)
    await awaitDue(edge!, 10n ** 16n)
    const { needed, keys } = await chooseApprovers(
      opened,
      edges.slice(1).map(({ wallet }) => wallet.address),
    )
    const data = accountInterface.encodeFunctionData('setApprovers', [[needed, keys]])
    await owner.send({ to: accounts, data })
    await awaitReports()
    edge!.use(3_000_000)
    let unpaid: Unpaid | undefined
    await eventually('both spans are due', async () => {
      unpaid = await unpaidEarnings(opened, edge!.peerKey, now())
      return unpaid.claims.length === 2
    })
    const amounts = unpaid!.claims.map(servedWei).sort()
    assert.deepEqual(amounts, [10n ** 16n, 3n * 10n ** 16n])
    for (const claim of unpaid!.claims)
      await edge!.wallet.send(await approvedClaim(opened, unpaid!, claim, edge!.wallet))
    assert.deepEqual((await unpaidEarnings(opened, edge!.peerKey, now())).claims, [])
  })

  test('approvers sign no more than an edge earned', async () => {
    const [edge] = edges
    edge!.use(1_000_000)
    const unpaid = await awaitDue(edge!, 10n ** 16n)
    const [claim] = unpaid.claims
    const bills = claim!.voucher.bills.map(bill => ({ ...bill, amount: bill.amount + 1n }))
    const greedy = { ...claim!, voucher: { ...claim!.voucher, bills } }
    await assert.rejects(
      approvedClaim(opened, unpaid, greedy, edge!.wallet),
      /0 of 2 approvers signed.* owes this edge/,
    )
    await assert.rejects(
      approvedClaim(
        opened,
        unpaid,
        { ...claim!, voucher: { ...claim!.voucher, payee: owner.address } },
        edge!.wallet,
      ),
      /is not the present one of this edge/,
    )
  })

  test('nobody else gets a voucher of 0 for an edge, even with a signature that the edge gave', async () => {
    const [edge] = edges as [TestEdge]
    const unpaid = await awaitDue(edge, 10n ** 16n)
    const claim = unpaid.claims[0]!
    const voucher = { ...claim.voucher, bills: [{ payer: owner.address, amount: 0n }] }
    const domain = { chainId: chain.addresses.chainId, contract: paymentContracts(chain.addresses).payments }
    const replay = { sign: () => edge.wallet.sign(requestText(domain, claim.voucher)) }
    const refusal = /not signed by the owner or the operator key/
    for (const requester of [owner, edges[1]!.wallet, replay])
      await assert.rejects(approvedClaim(opened, unpaid, { ...claim, voucher }, requester), refusal)
    const body = {
      peerKey: edge.peerKey,
      voucher: { ...voucher, bills: [{ payer: owner.address, amount: '0' }] },
    }
    await assert.rejects(callEdge({ address: addressOf(1), httpPort }, paymentApi.voucher, { body }), refusal)
  })

  test('a report of an edge whose clock is an hour ahead does not count', async () => {
    const [{ identity, peerKey, wallet }] = edges as [TestEdge]
    const start = now() + 3600
    const facts = {
      chainId: chain.addresses.chainId,
      peerKey,
      owner: wallet.address,
      address: addressOf(0),
      start,
      prices: {},
      near: [],
      verified: [],
      uses: [],
    }
    const report = { ...facts, signature: `0x${toHex(identity.sign(reportBytes(facts)))}` }
    const other = { address: addressOf(1), httpPort }
    await callEdge(other, paymentApi.sendReports, { body: { reports: [report] } })
    const stored = await callEdge(other, paymentApi.reports, { query: { from: start, until: start + 1 } })
    assert.deepEqual(stored, { reports: [], next: null })
  })

  test('governors announce changes of power, and a spender pays from the treasury', async () => {
    const { Treasury, InxtToken } = chain.addresses.contracts
    const [treasury, governor] = [Treasury!.address, await chain.wallet(deployerAccount)]
    const stranger = edges[1]!.wallet.address
    await governor.send(powerCall(treasury, 'grant', 'spender', stranger))
    await governor.send(powerCall(treasury, 'lock', 'governor', ''))
    const grants = (await grantsOn(chain.rpc, chain.addresses, now())).filter(
      ({ contract }) => contract === 'Treasury',
    )
    const announced = grants.find(({ holder }) => holder === stranger)!
    assert.ok(announced.power === 'spender' && announced.startsAt > now() + 29 * 86_400)
    assert.ok(grants.find(({ power }) => power === 'governor')?.isLocked)

    const token = InxtToken.address
    const transfer = new Interface(tokenCalls).encodeFunctionData('transfer', [treasury, one])
    await owner.send({ to: token, data: transfer })
    const before = (await opened.balancesOf(stranger)).inxt
    await governor.send(treasuryCall(treasury, token, stranger, one))
    assert.equal((await opened.balancesOf(stranger)).inxt - before, one)
    assert.throws(() => contractOf('governor'), { code: 'input/invalid' })
    assert.equal(contractOf('governor', 'treasury'), 'Treasury')
  })
})
