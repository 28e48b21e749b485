// Tries every route, protocol and command of test/rights/table.ts with every role, scope and state of a key.
//
// A command takes long, so `npm run test:system` tries each with some callers, and `npm run test:long -- rights` with
// all.

import assert from 'node:assert/strict'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { openChainFor } from '../../cli/open-chain.ts'
import type { DomainQueries } from '../../client/domains/domain-queries.ts'
import { PrivateEdges } from '../../client/io/private-edges.ts'
import type { History } from '../../client/team/history.ts'
import { startInxt } from '../harness/launcher.ts'
import { outputOf, type Ran, ran, until } from '../harness/processes.ts'
import { apiTables } from '../manual/api-tables.ts'
import { type Caller, Callers } from '../rights/callers.ts'
import { type Place, tryProtocol, tryRoute, tryWithKey } from '../rights/requests.ts'
import { administratorPaths, otherPaths } from '../rights/routes.ts'
import { type Command, commandOf, type Right, rights } from '../rights/table.ts'
import { toolsMissing } from '../tools.ts'
import { startTeamNetwork, type TeamNetwork } from './team-network.ts'

const triesAll = process.env['INXT_RIGHTS'] === 'all'
const routes = (await apiTables())
  .flatMap(table => table.routes)
  .filter(({ path }) => !otherPaths['only in open networks'].includes(path))

/** A refusal names its cause. */
const refusal = new RegExp(
  [
    'is a viewer|has no right to|was removed|is neither a member nor a key|is not an administrator',
    'a key for previews may not read',
    'lacks the scope|is not for|expired on|was revoked|needs a member|a deploy key cannot',
  ].join('|'),
)
/** Refusals of protocols that cannot carry a reason. */
const protocolRefusal = /WRONGPASS|update failed: (REFUSED|NOTAUTH)/

const files = {
  'site/index.html': 'shop',
  'own/index.html': 'own preview',
  'migrations/1.sql': 'CREATE TABLE IF NOT EXISTS t (a);',
  'secrets.env': 'B=1\n',
  'compose.yaml': 'services:\n  web:\n    image: registry.test/web\n    ports: ["80"]\n',
  'other.zone':
    '$ORIGIN other.test.\n@ 60 SOA a.test. h.test. 1 60 60 600 60\n@ 60 NS a.test.\n@ 60 TXT other\n',
}

/** Starts a root server whose zone names the edge as the claim has asked. */
async function delegate(
  { folder, edges, rootAddress }: TeamNetwork,
  { stdout }: Ran,
  stack: AsyncDisposableStack,
) {
  const [host] = /a\.ns\.[\w.]+/.exec(stdout)!
  const zone = [
    '. 60 SOA a.root. h.root. 1 60 60 600 60',
    '. 60 NS a.root.',
    `a.root. 60 A ${rootAddress}`,
    `shop.test. 60 NS ${host}.`,
    `${host}. 60 A ${edges[0]!.address}\n`,
  ]
  await writeFile(join(folder, 'root.zone'), zone.join('\n'))
  const words = ['serve', 'dns', '.=root.zone', '--dns', `${rootAddress}:53`]
  stack.use(startInxt(words, { cwd: folder, stopSignal: 'SIGKILL' }))
}

describe('the rights in a team', { skip: toolsMissing('dig') }, () => {
  const stack = new AsyncDisposableStack()
  let place: Place
  let callers: Callers
  let roundsRun = 0
  after(() => stack.disposeAsync())
  before(async () => {
    const network = await startTeamNetwork(1, stack)
    callers = stack.use(new Callers(network))
    for (const folder of ['site', 'own', 'migrations']) await mkdir(join(network.folder, folder))
    for (const [file, text] of Object.entries(files)) await writeFile(join(network.folder, file), text)
    outputOf(await ran('tar', ['-cf', join(network.folder, 'site.tar'), '-C', network.folder, 'site']))
    await callers.invite('founder', 'publisher')
    const [cid] = /baf\w{50,}/.exec((await callers.run('founder', 'publish site shop --json')).stdout)!
    for (const line of ['publish site spare', 'publish site blog']) await callers.json('founder', line)
    await delegate(network, await callers.run('founder', 'domain claim shop.test shop --yes'), stack)
    await callers.json('founder', 'key dns add shop.test transfer --read-only')
    await callers.make()
    const { address, dnsPort } = network.edges[0]!
    const ask = () => ran('dig', ['+short', '-p', `${dnsPort}`, `@${address}`, 'shop.test', 'SOA'])
    await until('shop.test is served', 120_000, async () => (await ask()).stdout || undefined)
    const chain = stack.use(await openChainFor({ data: network.edges[0]!.data }))
    place = { network, chain, cid, channel: await PrivateEdges.open(chain) }
  })

  const verdictOf = (caller: Caller, right: Right): string => (caller.has(right) ? 'allowed' : 'refused')

  async function wrongRoutes(right: Right, caller: Caller): Promise<string[]> {
    const wrong: string[] = []
    for (const route of routes.filter(({ action }) => action && right.actions.includes(action))) {
      const { status, text } = await tryRoute(place, route, caller)
      const isRefused = [401, 403].includes(status) && refusal.test(text)
      // A list of rules has the field "signature".
      const rejectsProof = /the grant|signature(?!":)/.test(text)
      if (caller.has(right) ? isRefused || status === 500 || rejectsProof : !isRefused)
        wrong.push(
          `${route.method} ${route.path} must be ${verdictOf(caller, right)} for ${caller.name}: ${status} ${text}`,
        )
    }
    for (const protocol of right.protocols ?? []) {
      if (protocol === 'tsig' && caller.tsig === undefined) continue
      const error = await tryProtocol(place, protocol, caller).catch(String)
      const isRight = caller.has(right)
        ? !error
        : refusal.test(`${error}`) || protocolRefusal.test(`${error}`)
      if (!isRight) wrong.push(`${protocol} must be ${verdictOf(caller, right)} for ${caller.name}: ${error}`)
    }
    return wrong
  }

  /** An allowed caller runs each command after the refused ones, so these find what the command needs. */
  async function wrongCommands(right: Right, all: readonly Caller[]): Promise<string[]> {
    const wrong: string[] = []
    const [allowed, refused] = [true, false].map(has => all.filter(caller => caller.has(right) === has))
    const turn = rights.indexOf(right)
    const some = (list: readonly Caller[], count: number, from: number): readonly Caller[] =>
      triesAll || list.length <= count ? list : [...list, ...list].slice(from % list.length).slice(0, count)
    const rounds = allowed!.length === 0 ? callers.all.slice(0, 1) : some(allowed!, 1, turn)
    for (const [round, actor] of rounds.entries()) {
      const words = await wordsFor(right, `fresh-${++roundsRun}`)
      for (const [i, command] of right.commands.map(commandOf).entries()) {
        const line = command.line.replace(/CID|FRESH|INVITATION/g, word => words[word]!)
        const others = round === 0 ? some(refused!, 2, 2 * (turn + i)) : []
        for (const caller of [...others, actor])
          wrong.push(...(await wrongCommand({ ...command, line }, right, caller)))
      }
    }
    return wrong
  }

  async function wordsFor({ isForNetwork }: Right, fresh: string): Promise<Record<string, string>> {
    const words = { CID: place.cid, FRESH: fresh }
    if (!isForNetwork) return words
    await callers.invite('guest', 'viewer')
    return {
      ...words,
      INVITATION: (await callers.json<{ id: string }>('administrator', 'network invite viewer')).id,
    }
  }

  /** All callers have one address, and so share its rate limits. */
  function runPatiently(caller: Caller, line: string): Promise<Ran> {
    return until(`the edge takes inxt ${line}`, 60_000, async () => {
      const ended = await callers.run(caller, line)
      return /too many (requests|signature checks)/.test(ended.stderr) ? undefined : ended
    })
  }

  async function wrongCommand(
    { line, ends, alsoFor }: Command,
    right: Right,
    caller: Caller,
  ): Promise<string[]> {
    const seesOwn = caller.name === `key-scope-${alsoFor}`
    // The sample of an earlier row may have left this key without a preview.
    if (seesOwn) outputOf(await runPatiently(caller, 'publish own shop --preview'), 'its own preview')
    const { code, stdout, stderr } = await runPatiently(caller, line)
    const isRefused = code !== 0 && refusal.test(stderr)
    const isAllowed = caller.has(right) || seesOwn
    const isRight = isAllowed ? (ends ? ends.test(stderr) : code === 0) : isRefused
    return isRight
      ? []
      : [`inxt ${line} must be ${verdictOf(caller, right)} for ${caller.name}: ${stderr || stdout}`]
  }

  async function requireTable(
    some: readonly Right[],
    all: readonly Caller[],
    withCommands = true,
  ): Promise<void> {
    const wrong: string[] = []
    for (const right of some) {
      for (const caller of all) wrong.push(...(await wrongRoutes(right, caller)))
      if (withCommands) wrong.push(...(await wrongCommands(right, all)))
    }
    assert.equal(wrong.length, 0, wrong.join('\n'))
  }

  for (const right of rights) test(right.what, () => requireTable([right], callers.all))

  test('a viewer finds a missing name in the query statistics of the domain', async () => {
    const { address, dnsPort } = place.network.edges[0]!
    // The main thread answers for challenges.
    const questions = ['vpn.shop.test', 'VPN.shop.test', '+tcp', '_acme-challenge.gone.shop.test', 'TXT']
    await ran('dig', ['+tries=1', '-p', `${dnsPort}`, `@${address}`, ...questions])
    const { missingNames } = await callers.json<DomainQueries>('viewer', 'domain queries shop.test')
    assert.deepEqual(
      missingNames.filter(({ name }) => /vpn|gone/.test(name)),
      [
        { name: 'vpn.shop.test', types: ['A'], exists: false, queries: 2 },
        { name: '_acme-challenge.gone.shop.test', types: ['TXT'], exists: false, queries: 1 },
      ],
    )
    const shown = async (line: string) => (await callers.run('viewer', line)).stdout
    assert.match(await shown('domain queries shop.test'), /vpn\.shop\.test +2 +A +no such name/)
    assert.match(await shown('domain queries'), /^ +shop\.test +[1-9][\d,]* +[1-9]/m)
  })

  test('members, sites and zones need a valid key, and some routes an administrator', async () => {
    const ended = [
      'key-expired',
      'key-revoked',
      'key-of-a-removed-member',
      'revoked-device',
      'device-of-a-removed-member',
      'founder',
      'stranger',
    ]
    const some = [
      ...ended,
      'administrator',
      'device',
      'viewer-of-another-site',
      'key-scope-purge',
      'key-scope-previews',
    ]
    for (const caller of callers.all.filter(({ name }) => triesAll || some.includes(name))) {
      const isValid = !ended.includes(caller.name)
      const isForPreviews = /^key-scope-.*previews$/.test(caller.name)
      const isOfAnotherSite = caller.name.endsWith('of-another-site')
      const isLimited = /^key-|-site$|^device$/.test(caller.name)
      for (const route of routes) {
        const root = administratorPaths[route.path]
        if (!root && !route.needsKey && route.path !== '/inxt/chain/rpc') continue
        const found = (await tryWithKey(place, route, caller, root)) ?? 'allowed'
        // The name in the path is `shop`, which is no domain.
        const isOwn = route.path.includes('<label>') && !isOfAnotherSite
        const isShown = !isLimited || isOwn || ['/inxt/chain/rpc', '/inxt/domain-states'].includes(route.path)
        const isAllowed = root ? caller.name === 'administrator' : isValid && isShown
        assert.match(found, isAllowed ? /^allowed$/ : refusal, `${route.path} for ${caller.name}: ${found}`)
      }
      for (const line of [
        'network members',
        ...(triesAll ? ['sites', 'network history', 'domain dns export shop.test'] : []),
      ]) {
        const { code, stderr } = await callers.run(caller, line)
        if (isForPreviews && line !== 'sites') assert.match(stderr, /a key for previews may not read/)
        else if (isOfAnotherSite && line.includes('shop.test')) assert.match(stderr, refusal)
        else
          assert.ok(
            isValid ? code === 0 : code !== 0 && refusal.test(stderr),
            `${line} for ${caller.name}: ${stderr}`,
          )
      }
    }
  })

  test('a key for previews reaches no origin, and the history shows what keys did', async () => {
    const named = (name: string): Caller => callers.all.find(caller => caller.name === name)!
    const { folder, edges } = place.network
    await mkdir(join(folder, 'proposed'))
    await writeFile(join(folder, 'proposed/index.html'), 'proposed')
    await writeFile(join(folder, 'proposed/_redirects'), '/api https://origin.test/ 200\n')
    const { urls, cid } = await callers.json<{ urls: string[]; cid: string }>(
      named('key-scope-publish-previews'),
      'publish proposed shop --preview',
    )
    const { host, search } = new URL(urls[0]!)
    const origin = `http://${edges[0]!.address}:${edges[0]!.httpPort}`
    const page = async (path: string) =>
      (await ran('curl', ['-s', '-H', `Host: ${host}`, origin + path + search])).stdout
    assert.equal(await page('/'), 'proposed')
    assert.match(await page('/api'), /this preview cannot reach an origin/)

    const history = async (reader: string, subject: string): Promise<string> => {
      const { changes } = await callers.json<History>(reader, `network history ${subject} --limit 200`)
      return changes.map(({ by, what }) => `${by} ${what}`).join('\n')
    }
    const seen = await history('viewer', 'shop')
    for (const what of [
      `the key scope-publish-previews published a preview of shop: ${cid}`,
      'deleted stored values of shop',
      'deleted objects in the bucket files of shop',
      'queried the database main of shop',
      'deleted the database main of shop',
    ])
      assert.ok(seen.includes(what), `${what} is missing in:\n${seen}`)
    assert.match(await history('viewer', 'scope-publish-previews'), /published a preview/)
    assert.doesNotMatch(await history('viewer-of-another-site', 'publisher'), /shop|spare/)
  })

  for (const hasScopes of [false, true])
    test(`a deploy key ${hasScopes ? 'with all' : 'without'} scopes`, async () => {
      const key = await callers.deployKey(hasScopes)
      await requireTable(rights, [key], triesAll)
    })
})
