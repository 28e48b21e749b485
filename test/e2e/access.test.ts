// Scopes of deploy keys, the revocation of passwords, and a team, with the commands and the chain of a devnet.

import assert from 'node:assert/strict'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import type { NetworkEdge } from '../../client/network/network-profile.ts'
import { startDevnet } from '../harness/launcher.ts'
import { reservePlace } from '../harness/place.ts'
import { outputOf, until } from '../harness/processes.ts'
import { fetchSite } from '../harness/visitor.ts'
import { assertOutput, stepsIn } from '../manual/examples.ts'
import { sendCommand } from './cache-load.ts'
import { startCommandProcess } from './command-process.ts'

describe('access to a site', { timeout: 700_000 }, () => {
  const stack = new AsyncDisposableStack()
  let folder = ''
  let edges: readonly NetworkEdge[] = []
  const { run: inxt, stop } = startCommandProcess()
  stack.defer(stop)
  after(() => stack.disposeAsync())
  before(async () => {
    const place = stack.use(await reservePlace(2))
    const devnet = stack.use(await startDevnet(place))
    folder = place.folder
    ;({ edges } = await devnet.network())
    await writeFile(join(folder, 'passphrase'), 'a long passphrase')
  })

  const run = (...words: string[]) => inxt([...words, '--data', join(folder, '.inxt')])
  const succeed = async (...words: string[]): Promise<string> => outputOf(await run(...words))
  const redisUrls = async (...words: string[]): Promise<string[]> =>
    JSON.parse(await succeed('redis', 'welcome', '--json', ...words)).urls
  const works = (url: string): Promise<boolean> =>
    sendCommand(url, 'GET', 'key').then(
      () => true,
      () => false,
    )

  test('a password works at its own edge, until the owner revokes it', async () => {
    const [first, second] = (await redisUrls()) as [string, string]
    await until(
      'both edges accept their password',
      30_000,
      async () => ((await works(first)) && (await works(second))) || undefined,
    )
    assert.equal(await works(`${first.split('@')[0]}@${second.split('@')[1]}`), false)
    assert.match(await succeed('redis', 'welcome', '--recover', '--yes'), /has a leader/)
    await succeed('redis', 'welcome', '--revoke', '--yes')
    await until('the password is refused', 30_000, async () => !(await works(first)) || undefined)
    assert.equal(await works((await redisUrls())[0]!), true)
  })

  test('the owner sets the eviction policy of a site', async () => {
    assert.match((await run('redis', 'welcome', '--eviction', 'lru')).stderr, /Use one of noeviction/)
    assert.match(
      await succeed('redis', 'welcome', '--eviction', 'volatile-lru', '--yes'),
      /uses volatile-lru/,
    )
  })

  test('a deploy key has only the scopes that the command names', async () => {
    const [file, passphrase] = [join(folder, 'key.json'), join(folder, 'passphrase')]
    const make = (...words: string[]) =>
      succeed(
        'key',
        'deploy',
        'new',
        'welcome',
        '--out',
        file,
        '--key-passphrase-file',
        passphrase,
        '--yes',
        ...words,
      )
    const asKey = ['--wallet', file, '--passphrase-file', passphrase]
    assert.match(await make(), /It can also register its services\.\n/)
    assert.match((await run('logs', 'welcome', ...asKey)).stderr, /lacks the scope "logs"/)
    assert.match(await make('--scope', 'logs,values'), /read its logs and use its key-value store/)
    await succeed('logs', 'welcome', ...asKey)
    const [url] = await redisUrls(...asKey)
    await until('it uses values', 30_000, async () => (await works(url!)) || undefined)
    assert.match((await run('stats', 'welcome', ...asKey)).stderr, /lacks the scope "statistics"/)
    assert.deepEqual(JSON.parse(await succeed('key', 'deploy', 'list', 'welcome', '--json'))[0].scopes, [
      'logs',
      'values',
    ])
    assert.match(await make('--scope', 'values'), /(\d+) of \1 edges have applied the change/)
    assert.match((await run('logs', 'welcome', ...asKey)).stderr, /lacks the scope "logs"/)
  })

  test('two people and a key publish the site of a team, until the key is revoked and a member removed', async () => {
    const json = async (...words: string[]) => JSON.parse(await succeed(...words, '--json'))
    const site = join(folder, 'shop')
    const asBob = ['--wallet', join(folder, '.inxt', 'edge-1', 'operator.json')]
    const [bob] = /0x[0-9a-f]{40}/.exec(await succeed('wallet', 'show', ...asBob))!
    const publish = async (text: string, ...words: string[]) => {
      await writeFile(join(site, 'index.html'), text)
      return run('publish', site, 'shop', ...words)
    }
    const served = (text: string) =>
      until(`every edge serves "${text}"`, 30_000, async () => {
        const pages = await Promise.all(edges.map(edge => fetchSite(edge, 'shop.inxt', '/')))
        return pages.every(({ body }) => `${body}` === text) || undefined
      })
    const publishes = async (text: string, ...words: string[]): Promise<void> => {
      const { code, stderr } = await publish(text, ...words)
      assert.equal(code, 0, stderr)
      await served(text)
    }
    await mkdir(site)
    await publishes('of Ada')
    const [ofAda] = (await json('redis', 'shop')).urls
    await until('the store opens', 30_000, async () => (await works(ofAda)) || undefined)
    await sendCommand(ofAda, 'SET', 'stock', '7')
    await succeed('redis', 'shop', '--revoke', '--yes')
    await writeFile(join(folder, 'secrets.env'), 'TOKEN=1\n')
    await succeed('secret', 'import', join(folder, 'secrets.env'), 'shop')
    const own = await json('domain', 'claim', 'shop.example', 'shop', '--yes')

    const { team } = await json('team', 'create', 'ada', '--yes')
    assert.match((await run('team', 'move', team, 'shop')).stderr, /secrets.*Nothing was sent/s)
    assert.deepEqual((await json('team', 'move', team, 'shop', '--yes')).unconfirmedEdges, [])
    const kept = await json('domain', 'claim', 'shop.example', 'shop', '--yes')
    assert.deepEqual([kept.token, kept.transaction], [own.token, undefined])
    assert.match((await publish('too early', ...asBob)).stderr, /neither a member nor a key/)
    const { code } = await json('team', 'join', 'shop', ...asBob)
    await succeed('team', 'add', 'shop', code, 'bob', '--site', 'shop', '--yes')
    assert.match(await succeed('team', 'members', ...asBob), /ada .* administrator .*bob .* publisher +shop/s)
    assert.match(await succeed('kv', 'get', 'stock', 'shop', ...asBob), /7/)
    assert.match(await succeed('secret', 'list', 'shop', ...asBob), /TOKEN/)
    assert.equal(await works(ofAda), false)
    await publishes('of Bob', ...asBob)
    assert.match(
      (await run('domain', 'claim', 'b.example', 'shop', '--yes', ...asBob)).stderr,
      /administrator/,
    )
    await succeed('domain', 'claim', 'b.example', 'shop', '--yes')
    await succeed('domain', 'dns', 'add', 'b.example', 'www', 'TXT', 'of Bob', ...asBob)

    await succeed('wallet', 'send', team, '30', '--yes')
    assert.match(
      (await run('account', 'deposit', '20', '--team', 'shop', ...asBob)).stderr,
      /not an administrator/,
    )
    const account = await json('account', 'deposit', '20', '--team', 'shop', '--yes')
    assert.deepEqual([account.address, account.balanceWei], [team, `${20n * 10n ** 18n}`])
    assert.equal((await json('wallet', 'send', bob, '10', '--team', 'shop', '--yes')).from, team)

    const key = await json(
      'key',
      'new',
      'ci',
      '--site',
      'shop',
      '--scope',
      'publish,values',
      '--yes',
      ...asBob,
    )
    const asKey = ['--wallet', join(folder, 'token')]
    await writeFile(asKey[1]!, key.token)
    await publishes('of the key', ...asKey)
    await succeed('rollback', 'shop', '--yes', ...asKey)
    await served('of Bob')
    const [newest, ofCi] = await json('history', 'shop')
    assert.deepEqual([newest.byName, typeof ofCi.url], ['the key ci', 'string'])
    const [listed] = (await json('key', 'list')).keys
    assert.deepEqual([listed.name, listed.madeBy, listed.usedAt > 0], ['ci', 'bob', true])
    const [ofKey] = (await json('redis', 'shop', ...asKey)).urls
    assert.deepEqual(
      [await works(ofKey), await works(ofKey.replace(/:[^:/]+@/, `:${key.token}@`))],
      [true, false],
    )
    const revoked = await json('key', 'revoke', 'ci', '--yes')
    assert.deepEqual([revoked.unconfirmedEdges, revoked.liveVersions.length], [[], 1])
    assert.equal(await works(ofKey), false)
    assert.match((await publish('revoked', ...asKey)).stderr, /the key ci was revoked/)

    const [password] = (await json('redis', 'shop', ...asBob)).urls
    assert.equal(await works(password), true)
    await succeed('team', 'remove', 'shop', 'bob', '--yes')
    assert.equal(await works(password), false)
    assert.match((await publish('too late', ...asBob)).stderr, /bob was removed/)
    assert.match(await succeed('domain', 'dns', 'list', 'b.example'), /of Bob/)
    assert.match((await run('team', 'remove', 'shop', 'ada', '--yes')).stderr, /last administrator/)

    await succeed('name', 'transfer', 'shop', bob, '--yes')
    assert.doesNotMatch((await run('kv', 'get', 'stock', 'shop', ...asBob)).stdout, /7/)
    assert.doesNotMatch(await succeed('secret', 'list', 'shop', ...asBob), /TOKEN/)
    await publishes('of the buyer', ...asBob)
  })

  test('the guides to names and teams print what they show', async () => {
    const asBob = ['--wallet', join(folder, '.inxt', 'edge-2', 'operator.json')]
    const values: Record<string, string> = {}
    async function follow(page: string, section: string, site: string): Promise<void> {
      for (const step of await stepsIn(`open-networks/${page}`, section)) {
        const [, ...args] = step.command
          .replace('mysite', site)
          .split(' ')
          .map(arg => values[arg] ?? arg)
        if (args[1] === 'transfer') args.push('--yes')
        const output = await succeed(...args, ...(args[1] === 'join' ? asBob : []))
        assertOutput(step, output.replaceAll(site, 'mysite'))
        if (args[1] === 'create') values['TEAM'] = /team move (0x\w+)/.exec(output)![1]!
        if (args[1] === 'join') values['CODE'] = /team add \S+ (\S+)/.exec(output)![1]!
      }
    }
    // The transfer waits for the edges, so they know this name before it moves to the team.
    await succeed('name', 'register', 'mysite', '--yes')
    for (const section of ['Renew', 'Hand over the data', 'Transfer'])
      await follow('names.md', section, 'welcome')
    await follow('names.md', 'Create a team', 'mysite')
  })
})
