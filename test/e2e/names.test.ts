// Names and wallets with real commands on a real devnet.

import assert from 'node:assert/strict'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import type { Network } from '../../client/network/network-profile.ts'
import { createRpc } from '../../registry-contract/io/json-rpc.ts'
import { type Devnet, startDevnet } from '../harness/launcher.ts'
import { type Place, reservePlace } from '../harness/place.ts'
import { outputOf, until } from '../harness/processes.ts'
import { fetchSite } from '../harness/visitor.ts'
import { startCommandProcess } from './command-process.ts'
import { digAt, publish } from './edge-view.ts'

interface Shown {
  readonly name: string
  readonly owner: string | null
  readonly expiresAt: number
  readonly sequence: number
  readonly contenthash: string
  readonly content: string | null
  readonly zonehash: string
  readonly zone: string | null
  readonly proof: string
}

/**
 * Account 0 of the devnet, which deploys and publishes; and the first bytes of its key, which no output may contain.
 */
const publisher = '0xf39fd6e51aad88f6f4ce6ab8827279cfffb92266'
const secret = 'ac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80'
const root = 'bafybeihec6z2jvvheb5t4a6fp2a3po7mvprgjh7can42j6t2ksedt4cgz4'

describe('names', () => {
  let place: Place
  let devnet: Devnet
  let network: Network
  let data: string
  const { run: inxt, stop: stopCommands } = startCommandProcess()

  before(async () => {
    place = await reservePlace()
    data = join(place.folder, '.inxt')
    devnet = await startDevnet(place)
    network = await devnet.network()
  })
  after(async () => {
    stopCommands()
    await devnet?.stop()
    await place?.remove()
  })

  async function show(name: string): Promise<Shown> {
    return JSON.parse(outputOf(await inxt(['name', 'show', name, '--data', data, '--json']))) as Shown
  }

  async function works(...args: string[]): Promise<string> {
    return outputOf(await inxt([...args, '--data', data]))
  }

  /** Expects an error of two or three lines. */
  async function fails(args: readonly string[], says: RegExp, exitCode = 1): Promise<void> {
    const { code, stderr } = await inxt(args)
    assert.equal(code, exitCode, `${args.join(' ')}: ${stderr}`)
    assert.match(stderr, says)
    const error = stderr.slice(stderr.indexOf('error: '))
    assert.match(error, /^error: .+\n(.+\n){1,2}$/, stderr)
    assert(!stderr.includes(secret))
  }

  test('show: the documented fields, with a proof, for existing and missing names', async () => {
    const welcome = await show('welcome')
    const hashes = ['contenthash', 'content', 'zonehash', 'zone']
    const keys = ['name', 'owner', 'expiresAt', 'sequence', ...hashes, 'proof']
    assert.deepEqual(Object.keys(welcome), keys)
    assert.equal(welcome.owner, publisher)
    assert(welcome.expiresAt > 364 * 86_400_000)
    assert.match(welcome.contenthash, /^0xe30101701220[0-9a-f]{64}$/)
    assert.match(welcome.content!, /^bafybei[a-z2-7]{52}$/)
    assert.equal(welcome.zone, null)
    assert.equal(welcome.proof, 'verified')
    const none = await show('nobody-has-this')
    assert.deepEqual([none.owner, none.sequence, none.contenthash, none.proof], [null, 0, '0x', 'verified'])
  })

  test('register, set, renew, transfer: each shows its cost first, and the history lists all', async () => {
    const cost = await works('name', 'register', 'bücher', '--years', '2', '--yes')
    assert.match(cost, /commit\s+[\d,]+\s+0\.\d+[\s\S]*register for 2 years\s+[\d,]+\s+0\.\d+\s+2\n/)
    assert.match(cost, /xn--bcher-kva/)
    await works('name', 'set', 'bücher', '--force', '--content', root, '--zone', `/ipfs/${root}`, '--yes')
    await works('name', 'renew', 'xn--bcher-kva', '--yes', '--json')
    const other = network.edges.length // any account except the publisher's
    const [, to] = /address\s+(0x[0-9a-f]{40})/.exec(
      await works('wallet', 'show', '--wallet', join(data, `edge-${other}`, 'operator.json')),
    )!
    const { NameRegistrar } = JSON.parse(await readFile(network.addressesFile, 'utf8')).contracts
    const wrong: [to: string, says: RegExp][] = [
      [`0x${'00'.repeat(20)}`, /zero address/],
      [`0xF${publisher.slice(3)}`, /checksum is wrong/],
      [publisher, /belongs to 0xf39f\w+ already/],
      [NameRegistrar.address, /a contract that does not accept names/],
    ]
    for (const [to, says] of wrong)
      await fails(['name', 'transfer', 'bücher', to, '--yes', '--data', data], says)
    await works('name', 'transfer', 'bücher', to!, '--yes')
    const shown = await show('bücher')
    assert.deepEqual([shown.name, shown.owner, shown.sequence], ['xn--bcher-kva', to, 5])
    assert.equal(shown.contenthash, shown.zonehash)
    assert.deepEqual([shown.content, shown.zone], [root, root])
    assert.equal(shown.proof, 'verified')
    const text = await works('name', 'show', 'bücher')
    for (const words of ['registered by', 'content', 'zone', 'renewed until', 'transferred to', 'verified'])
      assert(text.includes(words), `${words} in\n${text}`)
    await fails(['name', 'set', 'bücher', '--content', 'none', '--yes', '--data', data], /NameWriterMismatch/)
    await fails(['name', 'renew', 'bücher', '--years', '11', '--yes', '--data', data], /1 to 10 years/)
  })

  test('nothing is spent without confirmation', async () => {
    await fails(['name', 'register', 'not-agreed', '--data', data], /Nothing was sent/)
    assert.equal((await show('not-agreed')).owner, null)
  })

  test('reserved names are refused by every command', async () => {
    const rows = ['name register ns --yes', 'name renew ns --yes', 'name set ns --content none --yes']
    for (const row of [...rows, 'domain claim example.com ns --yes', 'domain zone publish none.zone ns'])
      await fails([...row.split(' '), '--data', data], /for the network itself/)
  })

  test('invalid and taken names give an error that says what to do', async () => {
    const rows: [name: string, says: RegExp][] = [
      ['MySite', /Use mysite\./],
      ['pаypal', /U\+0430[\s\S]*one script/],
      ['🚀', /emoji/],
      ['a b', /" "/],
      ['welcome', /yours already[\s\S]*inxt name renew welcome/],
    ]
    for (const [name, says] of rows) await fails(['name', 'register', name, '--yes', '--data', data], says)
  })

  test('wallets: encrypted, never overwritten, and useless without the passphrase', async () => {
    const folder = join(place.folder, 'wallets')
    await mkdir(folder)
    const at = (name: string): string => join(folder, name)
    await writeFile(at('phrase'), 'correct horse battery\n')
    await writeFile(at('wrong'), 'correct horse batterx\n')
    await writeFile(at('key'), `0x${secret}\n`)
    const phrase = ['--passphrase-file', at('phrase')]
    const made = await inxt(['wallet', 'new', '--wallet', at('new.json'), ...phrase, '--json'])
    assert.match((JSON.parse(made.stdout) as { address: string }).address, /^0x[0-9a-f]{40}$/)
    const imported = await inxt([
      'wallet',
      'import',
      '--from',
      at('key'),
      '--wallet',
      at('old.json'),
      ...phrase,
    ])
    assert.equal(imported.code, 0, imported.stderr)
    assert(imported.stdout.includes(publisher))
    assert(!`${imported.stdout}${await readFile(at('old.json'), 'utf8')}`.includes(secret))
    await fails(['wallet', 'new', '--wallet', at('new.json'), ...phrase], /exists already/)
    await fails(['wallet', 'new', '--wallet', at('short.json')], /not a terminal[\s\S]*INXT_PASSPHRASE/)

    const use = ['name', 'register', 'by-keystore', '--yes', '--data', data, '--wallet']
    await fails([...use, at('old.json'), '--passphrase-file', at('wrong')], /does not open/)
    await fails([...use, at('new.json'), ...phrase], /has 0 ETH|too little ETH|has 0 INXT/)
    const { code, stderr } = await inxt([...use, at('old.json'), ...phrase])
    assert.equal(code, 0, stderr)
    assert.equal((await show('by-keystore')).owner, publisher)
    assert.match(await works('wallet', 'show', '--wallet', at('old.json')), /[\d,.]+ ETH, [\d,.]+ INXT/)
  })

  test('a wrong chain, an address without code, an invalid endpoint', async () => {
    const addresses = JSON.parse(await readFile(network.addressesFile, 'utf8'))
    const file = join(place.folder, 'addresses.json')
    const withAddresses = async (changed: object): Promise<string[]> => {
      await writeFile(file, JSON.stringify({ ...addresses, ...changed }))
      return ['name', 'show', 'welcome', '--rpc', network.rpc, '--addresses', file]
    }
    await fails(await withAddresses({ chainId: 1 }), /is chain 31337, the contracts are on 1/)
    const { NameRegistry } = addresses.contracts
    const moved = { ...NameRegistry, address: `0x${'01'.repeat(20)}` }
    const contracts = { ...addresses.contracts, NameRegistry: moved }
    await fails(await withAddresses({ contracts }), /no code where NameRegistry was/)
    await fails(await withAddresses({ contracts: {} }), /no valid InxtToken/)
    const nowhere = ['name', 'show', 'welcome', '--data', data, '--rpc']
    await fails([...nowhere, 'http://127.0.0.1:1'], /does not answer/, 2)
    await fails([...nowhere, 'nonsense'], /not an http or https URL/)
  })

  test('deploy: shows the existing deployment and leaves it alone', async t => {
    const out = join(place.folder, 'deployments')
    const { XDG_CACHE_HOME: before } = process.env
    process.env['XDG_CACHE_HOME'] = join(place.folder, 'cache')
    t.after(() => {
      if (before === undefined) delete process.env['XDG_CACHE_HOME']
      else process.env['XDG_CACHE_HOME'] = before
    })
    const words = ['network', 'deploy', '--rpc', network.rpc, '--wallet', network.walletFile, '--out', out]
    await fails([...words, '--preset', 'production'], /Choose where INXT comes from/)
    const supply = [...words, '--supply', '1000000', '--holder', publisher]
    await fails(supply, /Specify the accounts: --governor, --treasury/)
    const chosen = [...supply, '--governor', publisher, '--treasury', publisher]
    await fails(chosen, /Nothing was sent/)
    const first = await inxt([...chosen, '--yes'])
    assert.equal(first.code, 0, first.stderr)
    assert.match(first.stdout, /NameRegistrar\s+0x[0-9a-f]{40}\s+to be created[\s\S]*total\s+[\d,]+/)
    assert.match(first.stdout, /1,000,000 INXT, all for 0xf39f/)
    const file = join(out, '31337.json')
    const kept = await readFile(file, 'utf8')
    // A second run with fewer options shows the deployment, and changes nothing.
    const again = await inxt([...words, '--yes', '--json'])
    assert.equal(again.code, 0, again.stderr)
    assert.match(again.stderr, /Nothing was changed/)
    assert.equal(await readFile(file, 'utf8'), kept)
    assert.deepEqual(
      (JSON.parse(again.stdout) as { contracts: object }).contracts,
      JSON.parse(kept).contracts,
    )
    const replaced = await inxt([...chosen, '--replace', '--yes'])
    assert.match(replaced.stdout, /know no names, claims or stakes of the old ones/)
    assert.equal(await readFile(join(out, '31337.old-1.json'), 'utf8'), kept)
    assert.notEqual(await readFile(file, 'utf8'), kept)
  })

  test('edge register: a wallet that is not on the server owns an edge', async () => {
    const folder = join(data, 'edge-3')
    const config = ['--preset', 'devnet', '--config', join(folder, 'edge.json'), '--data', folder]
    const owner = await inxt(['edge', 'authorize', publisher, ...config])
    assert.equal(owner.code, 0, owner.stderr)
    const file = join(place.folder, 'edge.authorization')
    await writeFile(file, owner.stdout)
    const register = ['edge', 'register', file, '--data', data]
    await fails(register, /Nothing was sent/)
    await fails(
      [...register, '--wallet', join(folder, 'operator.json'), '--yes'],
      /The edge authorized 0xf39f/,
    )
    const done = await inxt([...register, '--yes', '--json'])
    assert.equal(done.code, 0, done.stderr)
    assert.equal(JSON.parse(done.stdout).owner, publisher)
    await fails([...register, '--yes'], /registered already/)
  })

  test('publish: an international name is registered and served under its A-label', async () => {
    const folder = join(place.folder, 'site')
    await mkdir(folder)
    await writeFile(join(folder, 'index.html'), '<!doctype html><title>Grüße</title>')
    const { name } = await publish(data, folder, 'grüße', inxt)
    assert.equal(name, 'xn--gre-6ka8l')
    const got = await fetchSite(network.edges[1]!, 'xn--gre-6ka8l.inxt', '/')
    assert.equal(got.body.toString(), '<!doctype html><title>Grüße</title>')
    assert.equal((await show('grüße')).owner, publisher)
  })

  test('edge leave: removes the edge, can be undone, and returns the stake after the term', async () => {
    const { address } = devnet.edges[1]!
    const folder = join(data, 'edge-2')
    const leave = ['edge', 'leave', '--preset', 'devnet', '--config', join(folder, 'edge.json'), '--data']
    await fails([...leave, place.folder], /there is no edge in this folder/)
    await fails([...leave, folder], /Nothing was sent/)
    const other = ['--set', `chain.wallet=${join(data, 'edge-3', 'operator.json')}`]
    await fails([...leave, folder, ...other, '--yes'], /belongs to 0x[0-9a-f]{40}, and the wallet is/)

    const first = await inxt([...leave, folder, '--yes'])
    assert.equal(first.code, 0, first.stderr)
    assert.match(
      first.stdout,
      /leave the edge registry\s+[\d,]+\s+0\.\d+[\s\S]*This edge was removed from DNS[\s\S]*100 INXT/,
    )
    await until('no edge names the one that left', 60_000, async () => {
      const { stdout } = await digAt(network.edges[0]!, '+short', 'welcome.inxt', 'A')
      return stdout !== '' && !stdout.includes(address) ? true : undefined
    })
    const undo = JSON.parse((await inxt([...leave, folder, '--undo', '--yes', '--json'])).stdout)
    assert.equal(undo.withdrawableAt, 0)
    await fails([...leave, folder, '--undo', '--yes'], /has not left/)
    assert.equal((await inxt([...leave, folder, '--yes'])).code, 0)
    const { withdrawableAt, transaction } = JSON.parse((await inxt([...leave, folder, '--json'])).stdout)
    assert.equal(transaction, null)

    const rpc = createRpc({ url: network.rpc })
    await rpc.call('evm_setNextBlockTimestamp', [withdrawableAt / 1000])
    await rpc.call('evm_mine', [])
    await rpc.close()
    const last = await inxt([...leave, folder, '--yes'])
    assert.equal(last.code, 0, last.stderr)
    assert.match(last.stdout, /withdraw the stake[\s\S]*100 INXT are back at 0x[0-9a-f]{40}/)
    await fails([...leave, folder, '--yes'], /This edge is not registered/)
  })

  test('sites shows the expiry, and a dry run for an expired name asks for its renewal', async () => {
    const { expiresAt } = await show('welcome')
    const day = new Date(expiresAt).toISOString().slice(0, 10)
    assert.match(await works('sites'), new RegExp(`welcome .* owner +${day}`))
    const rpc = createRpc({ url: network.rpc })
    await rpc.call('evm_mine', [expiresAt / 1000 + 1])
    await rpc.close()
    const site = join(import.meta.dirname, '..', '..', 'examples', 'sites', 'welcome')
    await fails(
      ['publish', '--dry-run', site, 'welcome', '--data', data],
      /for 1 INXT a year: inxt name renew welcome/,
    )
  })
})
