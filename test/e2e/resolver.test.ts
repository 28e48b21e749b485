// One running `inxt resolver` travels through the networks of a laptop, without a restart and without an option for any
// of them. Then a household uses its page.

import assert from 'node:assert/strict'
import { mkdtemp, readFile, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, type TestContext, test } from 'node:test'
import { chromium, type Locator } from 'playwright-core'
import { parseDocument } from 'yaml'
import { eventually } from '../../base/io/eventually.ts'
import { writeWhole } from '../../base/io/file.ts'
import type { ResolverStatus } from '../../local-resolver/api/status.ts'
import { piHole6Export } from '../../local-resolver/import/io/testing-exports.ts'
import { type Namespace, openNamespace } from '../conformance/namespace.ts'
import { namespaceMissing } from '../conformance/tools.ts'
import { startInxt } from '../harness/launcher.ts'
import { inxtPath, outputOf, ran, until } from '../harness/processes.ts'
import { filesIn } from '../manual/devnet-example.ts'
import { assertOutput, stepsIn } from '../manual/examples.ts'
import { isNetworkPrivate } from '../private-network.ts'
import { removeFolder } from '../remove-folder.ts'
import { toolsMissing } from '../tools.ts'
import { expectAccessible } from './owner-pages.ts'

const [router, vpn] = ['192.168.1.1', '10.8.0.1']
const ipv4Servers = ['198.51.100.1', '192.0.2.1', '203.0.113.1', '203.0.113.2', '203.0.113.3']
const ipv6Servers = ['2001:db8::53', ...ipv4Servers.map(address => `64:ff9b::${address}`)]

describe('a laptop', { skip: namespaceMissing() || toolsMissing('dig', 'curl') }, () => {
  const stack = new AsyncDisposableStack()
  let namespace: Namespace
  let joinedAt = 0
  let sites = 0

  const ip = async (...commands: string[]): Promise<void> => {
    const { code, stderr } = await namespace.run('ip', [
      '-batch',
      await namespace.file('ip', `${commands.join('\n')}\n`),
    ])
    assert.equal(code, 0, stderr)
  }
  const enter = async (network: string, address: string | undefined, resolvConf: string): Promise<void> => {
    await namespace.file('network', network)
    await ip('addr flush dev wlan0', ...(address ? [`addr add ${address} dev wlan0`] : []))
    await namespace.file('resolv.conf', resolvConf)
    joinedAt = performance.now()
  }
  /** Returns the addresses, and ` secure` if the answer has the flag AD. */
  const lookUp = async (name: string, type = 'A'): Promise<string> => {
    const { stdout } = await namespace.run('dig', ['@127.0.0.1', '+tries=1', '+time=10', name, type])
    const addresses = Array.from(
      stdout.matchAll(/^[^;].*\sIN\s+(?:A|AAAA)\s+(\S+)$/gm),
      ([, address]) => address,
    )
    return `${addresses.join()}${/flags:.* ad;/.test(stdout) ? ' secure' : ''}`
  }
  const status = async (): Promise<ResolverStatus> =>
    JSON.parse((await namespace.run('curl', ['-s', 'http://127.0.0.1:5380/status'])).stdout)
  const soon = async (t: TestContext, what: string, isSo: () => Promise<boolean>): Promise<void> => {
    await eventually(what, isSo).catch(async error => {
      assert.fail(`${error.message}\n${(await status()).route?.text}\n${await namespace.logOf('resolver')}`)
    })
    t.diagnostic(`${what}: ${Math.round(performance.now() - joinedAt)} ms after the change`)
  }
  const says = (t: TestContext, text: RegExp) =>
    soon(t, `the status says ${text}`, async () => text.test((await status()).route!.text))
  const resolves = (t: TestContext, name: string, expected: string, type = 'A') =>
    soon(t, `${name} resolves`, async () => (await lookUp(name, type)) === expected)
  const resolvesNewName = (t: TestContext, zone = 'signed') =>
    resolves(t, `n${++sites}.sites.${zone}.test`, '192.0.2.7 secure')

  before(async () => {
    namespace = await openNamespace([router, vpn, 'fd00::1', ...ipv4Servers, ...ipv6Servers], router, stack)
    await ip('link add wlan0 type veth peer name air', 'link set wlan0 up', 'link set air up')
    await enter('home', '192.168.1.2/24', `search fritz.box\nnameserver ${router}\n`)
    const script = join(import.meta.dirname, 'visited-networks.ts')
    await namespace.start('networks', process.execPath, [script, router, vpn, ...ipv4Servers, ...ipv6Servers])
    const isReady = (label: string) => async () =>
      (await namespace.logOf(label).catch(() => '')).includes('ready')
    await eventually('the networks are there', isReady('networks'))
    await namespace.file(
      'hints',
      `. 60 IN NS a.\na. 60 IN A ${ipv4Servers[0]}\na. 60 IN AAAA ${ipv6Servers[0]}\n`,
    )
    const words = [inxtPath, 'resolver', '--root-hints', 'hints', '--trust-anchor', 'anchor']
    const folders = ['HOME', 'XDG_CACHE_HOME', 'XDG_CONFIG_HOME'].map(name => `${name}=${namespace.folder}`)
    await namespace.start('resolver', 'env', [...folders, process.execPath, ...words])
    await eventually('the resolver is ready', isReady('resolver'))
    joinedAt = performance.now()
  })
  after(() => stack.disposeAsync())

  test('at home, it recurses, and the router answers for the names of the house', async t => {
    await resolvesNewName(t)
    await says(t, /from the root servers/)
    for (const name of ['printer.lan', 'nas.fritz.box']) await resolves(t, name, '192.168.1.9')
    const { stdout } = await namespace.run('dig', ['@127.0.0.1', '-b', router, '+time=10', 'unknown.lan'])
    assert.match(stdout, /NXDOMAIN/, 'a question of the router does not go back to it')
  })

  test('in a hotel, the log-in page opens, and no other name is believed', async t => {
    await enter('hotel', '172.20.0.2/24', `nameserver ${router}\n`)
    await says(t, /log-in page: open http:..login.hotel.example/)
    for (const name of ['captive.apple.com', 'login.hotel.example']) await resolves(t, name, router)
    for (const name of ['www.signed.test', 'www.plain.test']) assert.equal(await lookUp(name), '')
  })

  test('after the log-in, port 53 is still redirected, so the router resolves', async t => {
    await namespace.file('network', 'logged in')
    joinedAt = performance.now()
    await resolves(t, 'www.signed.test', '192.0.2.80 secure')
    await says(t, /redirects DNS queries.* its server 192.168.1.1 and validated/)
    await resolves(t, 'www.plain.test', '192.0.2.80')
  })

  test('over a satellite, it recurses to a zone that it does not know', async t => {
    await enter('satellite', '10.5.0.2/24', `nameserver ${router}\n`)
    await says(t, /from the root servers/)
    await resolvesNewName(t, 'third')
  })

  test('without IPv4, it reaches servers and hosts by NAT64', async t => {
    await ip(...ipv4Servers.map(address => `addr del ${address}/32 dev lo`))
    await enter('mobile', '2001:db8:1::2/64', 'nameserver fd00::1\n')
    await resolvesNewName(t)
    await resolves(t, 'www.signed.test', '64:ff9b::c000:250', 'AAAA')
    await ip(...ipv4Servers.map(address => `addr add ${address}/32 dev lo`))
  })

  test('a search domain cannot take over a signed zone', async t => {
    await enter('office', '10.6.0.2/24', `search signed.test fritz.box\nnameserver ${router}\n`)
    await resolves(t, 'desk.fritz.box', '192.168.1.9')
    await resolvesNewName(t)
  })

  test('a VPN answers for its domain, and only while it is up', async t => {
    await ip(
      'link add tun0 type veth peer name tunnel',
      'addr add 10.8.0.2/24 dev tun0',
      'link set tun0 up',
      'link set tunnel up',
    )
    await enter('home', '192.168.1.2/24', `search corp.example\nnameserver ${router}\nnameserver ${vpn}\n`)
    await resolves(t, 'wiki.corp.example', '10.8.0.7')
    await resolvesNewName(t)
    await ip('link del tun0')
    await enter('home', '192.168.1.2/24', `nameserver ${router}\n`)
    await resolves(t, 'wiki.corp.example', ' secure')
  })

  test('a router without DNSSEC is named, and believed only on request', async t => {
    await enter('old router', '192.168.0.2/24', `nameserver ${router}\n`)
    await says(t, /blocks DNS queries.* has no DNSSEC/)
    await namespace.run('curl', ['-s', '-X', 'POST', 'http://127.0.0.1:5380/login'])
    await resolves(t, 'other.sites.signed.test', '192.0.2.7')
  })

  test('without a network, it says so and answers from its cache, until one is back', async t => {
    await enter('none', undefined, '')
    await says(t, /no network connection/)
    assert.equal(await lookUp('www.signed.test'), '192.0.2.80 secure')
    await enter('home', '192.168.1.2/24', `nameserver ${router}\n`)
    await resolves(t, 'other.sites.signed.test', '192.0.2.7 secure')
    assert.doesNotMatch(await namespace.logOf('resolver'), /bug/)
  })

  async function follow(page: string, section: string): Promise<void> {
    const prelude = `export HOME=$PWD XDG_CACHE_HOME=$PWD XDG_CONFIG_HOME=$PWD
      inxt() { ${process.execPath} ${inxtPath} "$@"; }`
    for (const step of await stepsIn(page, section)) {
      // test/platforms/household.check.ts tests the installation, whose output the guides do not show.
      if (step.output === undefined) continue
      // This resolver is not a service, and the lab has no zone .com.
      const line = step.command.replace(/^sudo /, '').replace('example.com', 'signed.test')
      const output = outputOf(await namespace.run('sh', ['-c', `${prelude}\n${line}`]), line)
      assertOutput(step, output.replaceAll('signed.test', 'example.com'))
    }
  }

  test('the examples of the guides print what they show', async () => {
    await follow('resolver.md', 'Try it')
    await follow('resolver.md', 'Troubleshooting')
    const archive = piHole6Export(
      {
        groups: [[1, 'Children']],
        lists: [['https://lists.example/hosts.txt', [0]]],
        domains: [
          [1, 'tracker.example', [0]],
          [1, 'chat.example', [1]],
        ],
        clients: [['192.168.1.40', [0, 1], 'Tablet']],
      },
      '[dns]\nupstreams = ["127.0.0.1#5335"]\nhosts = ["192.168.1.9 nas.lan"]\n[dhcp]\nactive = true\n',
    )
    await writeFile(join(namespace.folder, 'pi-hole_teleporter.zip'), archive)
    await follow('resolver/installation.md', 'Replace Pi-hole')
    await follow('resolver/installation.md', 'Check the result')
    await follow('resolver/blocking.md', 'Block and unblock a domain')
    await namespace.file('inxt/my-list.txt', (await filesIn('resolver/blocking.md'))['my-list.txt']!)
    const file = join(namespace.folder, 'inxt/resolver.yaml')
    const settings = parseDocument(await readFile(file, 'utf8'))
    settings.addIn(['block'], 'my-list.txt')
    await writeWhole(file, `${settings}`)
    await until(
      'the list applies',
      90_000,
      async () => (await lookUp('metrics.example')) === '0.0.0.0' || undefined,
    )
    await follow('resolver/blocking.md', 'Add your own list')
    await follow('resolver/blocking.md', 'Updates')
  })
})

// The resolver would probe the DNS servers of the machine.
const skip = (!isNetworkPrivate() && 'needs a network namespace') || toolsMissing('chromium', 'dig')

test('a household edits rules and clients on the page', { skip }, async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-household-'))
  const env = { ...process.env, XDG_CACHE_HOME: folder, XDG_CONFIG_HOME: folder }
  const words = [
    'resolver',
    '--listen',
    '127.0.0.1:0',
    '--page',
    '127.0.0.1:0',
    '--forward',
    'udp://127.0.0.1:9',
    '--router',
    'never',
  ]
  const resolver = startInxt(words, { env, cwd: folder, stopSignal: 'SIGKILL' })
  t.after(async () => {
    await resolver.stop()
    await removeFolder(folder)
  })
  const [, url, port] = await resolver.printed(/page: (\S+)\n(?:\{.*\n)*ready: .*:(\d+)/)
  const lookUp = async (name: string, client = '127.0.0.1'): Promise<string> =>
    (await ran('dig', ['@127.0.0.1', '-p', port!, '-b', client, '+short', name])).stdout.trim()
  const browser = await chromium.launch({ executablePath: '/usr/bin/chromium', args: ['--no-sandbox'] })
  t.after(() => browser.close())
  const page = await (await browser.newContext()).newPage()
  await page.goto(url!)
  await page.getByLabel('Query log').selectOption('clients')
  await page.getByRole('columnheader', { name: 'Clients' }).waitFor()
  await expectAccessible(page)

  // Only the click ends the failure, so the page's own polling cannot remove the button first.
  await page.evaluate("onclick = ({ target }) => { window.isRetried ||= target.textContent === 'Try again' }")
  await page.route(/\/settings\?/, async route =>
    (await page.evaluate('window.isRetried')) ? route.continue() : route.abort(),
  )
  await page.getByRole('link', { name: 'Lists' }).click()
  await page.getByRole('button', { name: 'Try again' }).click()
  await page.getByRole('textbox', { name: 'Your rules' }).waitFor()
  await page.unrouteAll({ behavior: 'wait' })
  await page.getByRole('textbox', { name: 'Your rules' }).fill('/^ads\\d\\./')
  await page.getByRole('button', { name: 'Save your rules' }).click()
  await page.getByText('Saved and applied.').waitFor()
  assert.equal(await lookUp('ads1.example'), '0.0.0.0')
  await expectAccessible(page)

  await page.getByRole('link', { name: 'Clients' }).click()
  await page.getByLabel('Name', { exact: true }).fill('Tablet')
  await page.getByLabel('Addresses').fill('127.0.0.7')
  await page.getByLabel('Its own rules').fill('games.example')
  await page.getByRole('button', { name: 'Add client' }).click()
  await page.getByRole('heading', { name: 'Tablet' }).waitFor()
  assert.equal(await lookUp('games.example', '127.0.0.7'), '0.0.0.0')
  await expectAccessible(page)

  const [tablet, added] = ['Tablet', 'New client'].map(name => page.getByRole('region', { name })) as [
    Locator,
    Locator,
  ]
  assert.equal(await added.getByLabel('Its own rules').inputValue(), '')
  await added.getByLabel('Name', { exact: true }).fill('Twin')
  await added.getByLabel('Addresses').fill('127.0.0.7/32')
  await added.getByRole('button', { name: 'Add client' }).click()
  await added.getByText('only the first applies').waitFor()

  const rules = tablet.getByLabel('Its own rules')
  const save = tablet.getByRole('button', { name: 'Save' })
  assert.ok(await save.isDisabled())
  await rules.fill('games.example\nchat.example')
  await tablet.getByLabel('Safe search').selectOption('false')
  await page.getByRole('link', { name: 'Lists' }).click()
  await page.getByRole('textbox', { name: 'Local records' }).fill('192.168.1.13 http://cam.lan')
  await page.getByRole('button', { name: 'Save local records' }).click()
  await page.getByText('is not an address with host names').waitFor()
  await page.getByRole('link', { name: 'Clients' }).click()
  await tablet.getByText('Not saved yet.').waitFor()
  assert.equal(await tablet.getByLabel('Safe search').inputValue(), 'false')
  await save.click()
  await tablet.getByText('Not saved yet.').waitFor({ state: 'detached' })
  await page.getByText('Tablet is saved.').waitFor()
  assert.equal(await lookUp('chat.example', '127.0.0.7'), '0.0.0.0')

  await page.reload()
  await rules.fill('games.example\nmine.example')
  const body = JSON.stringify({ name: 'theirs.example', isBlocked: true, client: 'Tablet' })
  assert.equal((await fetch(new URL('/rule', url), { method: 'POST', body })).status, 200)
  for (const name of ['Lists', 'Clients']) await page.getByRole('link', { name }).click()
  await save.click()
  await tablet.getByText('was changed elsewhere').waitFor()
  assert.equal(await rules.inputValue(), 'games.example\nmine.example')
  assert.equal(await lookUp('theirs.example', '127.0.0.7'), '0.0.0.0')
  const question = page.waitForEvent('dialog').then(dialog => dialog.dismiss().then(() => dialog.message()))
  await tablet.getByRole('button', { name: 'Remove' }).click()
  assert.match(await question, /^Remove Tablet with its rules/)

  await page.getByRole('link', { name: 'Forwarders' }).click()
  const testLine = async (line: string): Promise<void> => {
    await page.getByLabel('One forwarder a line').fill(line)
    await page.getByRole('button', { name: 'Test and save' }).click()
  }
  await testLine('quic://dns.example')
  await page.getByText('write tls://dns.example').waitFor()
  await testLine('/etc/hosts')
  await page.getByText('only the configuration file can name a file').waitFor()
  await testLine('tcp://127.0.0.1:1')
  await page.getByRole('row', { name: 'tcp://127.0.0.1:1 refuses the connection' }).waitFor()
  assert.doesNotMatch(await readFile(join(folder, 'inxt', 'resolver.yaml'), 'utf8'), /tcp:/)
  await expectAccessible(page)
  await page.getByRole('button', { name: 'Save anyway' }).click()
  await page.getByText('Saved and applied.').waitFor()

  await page.getByRole('link', { name: 'Queries' }).click()
  await page.getByText('from Tablet').first().waitFor()
  await page.getByLabel('Search').fill('ads')
  await page.getByText('from Tablet').first().waitFor({ state: 'detached' })
  await page.getByRole('button', { name: 'Unblock ads1.example for all devices' }).click()
  await page.getByText('Unblocked for all devices.').waitFor()
  assert.equal(await lookUp('ads1.example'), '')
  assert.match(await readFile(join(folder, 'inxt', 'resolver.yaml'), 'utf8'), /@@\|\|ads1.example/)
  await expectAccessible(page)
  await page.getByRole('button', { name: 'Undo ads1.example' }).click()
  await page.getByRole('button', { name: 'Unblock ads1.example' }).waitFor()
  assert.doesNotMatch(await readFile(join(folder, 'inxt', 'resolver.yaml'), 'utf8'), /ads1.example/)

  await page.getByRole('link', { name: 'Family' }).click()
  await page.getByRole('button', { name: 'Add a schedule' }).click()
  await page.getByLabel('To', { exact: true }).fill('21:00')
  await page.getByRole('button', { name: 'Save' }).click()
  await page.getByText('runs all week').waitFor()
  assert.equal(await lookUp('www.example', '127.0.0.7'), '0.0.0.0')

  await page.getByRole('link', { name: 'Queries' }).click()
  await page.getByRole('button', { name: 'Unblock games.example for Tablet' }).click()
  await page.getByText('Nothing is saved, because').waitFor()
  await page.getByLabel('Name or URL').fill('games.example')
  await page.getByLabel('On this client').fill('Tablet')
  await page.getByRole('button', { name: 'Check' }).click()
  await page.getByText('games.example for Tablet: blocked by rules of Tablet').waitFor()
  await page.getByRole('button', { name: 'Pause blocking' }).click()
  await page.getByLabel('Only for this client').fill('Tablet')
  await expectAccessible(page)
  await page.getByRole('button', { name: 'Pause', exact: true }).click()
  await page.getByRole('button', { name: 'Block again for Tablet' }).waitFor()
  assert.deepEqual([await lookUp('www.example', '127.0.0.7'), await lookUp('www.example')], ['', '0.0.0.0'])

  await page.getByRole('link', { name: 'Clients' }).click()
  await page.getByLabel('New password').fill('correct horse')
  for (const [again, outcome] of [
    ['correct hose', 'The two passwords differ.'],
    ['correct horse', 'The password is set.'],
  ] as const) {
    await page.getByLabel('The same again').fill(again)
    await page.getByRole('button', { name: 'Set password' }).click()
    await page.getByText(outcome).waitFor()
  }
  const secondTab = await page.context().newPage()
  await secondTab.goto(new URL('/#queries', url).href)
  await secondTab.getByRole('button', { name: 'Sign out' }).waitFor()
  await page.getByRole('link', { name: 'Overview' }).click()
  await page.getByRole('button', { name: 'Sign out' }).click()
  await secondTab.getByLabel('Password').waitFor()
  await page.getByRole('link', { name: 'Sign in' }).click()
  await page.getByLabel('Password').waitFor()
})
