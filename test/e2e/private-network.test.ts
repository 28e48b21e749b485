// docs/operating/tutorial.md, command by command, on three empty servers and a laptop. The commands that set up
// a server get three more options, which name the root server and the authority of the test bed.

import assert from 'node:assert/strict'
import { chmod, copyFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { delay } from '../../base/io/clock.ts'
import type { MemberList } from '../../client/team/members.ts'
import { type OutsideWorld, openOutsideWorld } from '../bed/outside-world.ts'
import { bootServer, installPackage, type Server } from '../bed/servers.ts'
import { openTestbed, type Testbed, testbedMissing } from '../bed/testbed.ts'
import { temporaryFolder } from '../harness/place.ts'
import { until } from '../harness/processes.ts'
import { commandsIn } from '../manual/commands-in.ts'
import { toolsMissing } from '../tools.ts'

const rtts = Array.from({ length: 4 }, (_, i) => Array.from({ length: 4 }, (_, k) => (i === k ? 0 : 5)))
const missing = testbedMissing() || toolsMissing('nsd', 'unbound', 'pebble', 'openssl', 'curl', 'dig')
const guide = (section: string): Promise<string[]> => commandsIn('operating/tutorial.md', section)
const recipe = (section: string): Promise<string[]> => commandsIn('operating/running-it.md', section)
const money = /\b(ETH|INXT|Ethereum)\b|\b(ether|token|stake|rent|gas|provider|pass ?phrase)\b/

describe('a private network, from its guide alone', { skip: missing }, () => {
  const stack = new AsyncDisposableStack()
  const records = new Set<string>()
  let bed: Testbed
  let world: OutsideWorld
  let [first, second, third, laptop] = [] as unknown as [Server, Server, Server, Server]
  let invitations: string[]

  before(async () => {
    const folder = await temporaryFolder('private', stack)
    bed = await openTestbed(rtts)
    stack.defer(() => bed.close())
    const [prefix, opened] = await Promise.all([installPackage(folder), openOutsideWorld(bed, 4, folder)])
    world = opened
    await copyFile(world.authorityFile, join(prefix, 'pebble.crt'))
    await chmod(join(prefix, 'pebble.crt'), 0o644)
    const boot = (machine: number): Promise<Server> => bootServer(bed, machine, prefix, world.resolver)
    ;[first, second, third, laptop] = await Promise.all([boot(1), boot(2), boot(3), boot(4)])
    // Browsers know the authority, and try the next address of a host if one is silent.
    const curlrc = 'silent\nshow-error\nfail\ncacert = issuer.pem\nconnect-timeout = 20\n'
    await run(
      laptop,
      `echo '${world.issuer}' >issuer.pem; echo '${curlrc}' >.curlrc; mkdir site; echo one >site/index.html`,
    )
  })
  after(() => stack.disposeAsync())

  /** Returns the output of a command of the guide. The parent zone gets the records that it asks for. */
  async function run(server: Server, command: string, { invitation = '', code = 0 } = {}): Promise<string> {
    const bedOptions = `--set domains.roots=${world.root} --set certificates.trustFile=/usr/local/pebble.crt`
    const line = command
      .replace('INVITATION', invitation)
      .replace('203.0.113.1', first.address)
      .replace(/^sudo inxt (network create|edge join) .*/, `$& ${bedOptions}`)
      .replace(/^sudo inxt network create .*/, `$& --authority ${world.directoryUrl}`)
    const result = await server.run(line)
    const text = result.stdout + result.stderr
    if (result.code !== code) assert.fail(`${server.address}: ${line}\n${text}\n${await logs()}`)
    assert.doesNotMatch(text.replace(/inxt1_\S+/g, ''), money)
    const [added = '', removed = ''] = text.split('Remove these records')
    const recordsIn = (part: string): string[] => part.match(/\S+ 86400 IN .*/g) ?? []
    for (const record of recordsIn(added)) records.add(record)
    for (const record of recordsIn(removed)) records.delete(record)
    if (recordsIn(text).length > 0) await world.setRecords(records)
    return text
  }

  async function logs(): Promise<string> {
    const all = await Promise.all(
      [first, second, third].map(server => server.run('tail -n 30 /var/log/edge')),
    )
    return all.map(({ stdout }) => stdout).join('\n')
  }

  test('six commands lead from empty hosts to a page over HTTPS', async t => {
    const [[create], [add], publishing] = await Promise.all([
      guide('Create the network'),
      guide('Add servers'),
      guide('Publish'),
    ])
    assert.equal([create, add, add, ...publishing].length, 6)
    const founded = await run(first, create!)
    invitations = founded.match(/inxt1_\S+/g)!
    const joined = await run(second, add!, { invitation: invitations[0]! })
    await run(third, add!, { invitation: invitations[0]! })
    assert.equal(records.size, 6)
    const [enter, publish, read] = publishing
    const entered = await run(laptop, enter!, { invitation: invitations[2]! })
    const published = await run(laptop, publish!)
    assert.match(published, /https:\/\/mysite\.cdn\.example\.org\//)
    t.diagnostic(founded + joined + entered + published)
    const page = await until(
      'the page is served',
      180_000,
      async () => (await laptop.run(read!)).stdout || undefined,
    ).catch(async cause => assert.fail(`${cause}\n${(await laptop.run(read!)).stderr}\n${await logs()}`))
    assert.equal(page, 'one\n')
    assert.equal(
      await run(second, 'stat -c %U /proc/$(cat /run/edge.pid) /var/lib/inxt/operator.json'),
      'inxt\ninxt\n',
    )
  })

  test('a second run changes nothing', async () => {
    const files =
      '/etc/inxt/* /etc/systemd/system/inxt* /var/lib/inxt/*.pem /var/lib/inxt/operator.json /var/lib/inxt/chain/blocks'
    for (const [server, section] of [
      [first, 'Create the network'],
      [second, 'Add servers'],
    ] as const) {
      const state = () => run(server, `stat -c '%n %y' ${files}`)
      const before = await state()
      const text = await run(server, (await guide(section))[0]!, { invitation: invitations[0]! })
      assert.match(text, /Nothing was changed[\s\S]*has all required records/)
      assert.equal(await state(), before)
    }
  })

  test('an empty server does not found a rival network', async () => {
    const text = await run(laptop, (await guide('Create the network'))[0]!, { code: 1 })
    assert.match(text, /already exists.*inxt edge join INVITATION.*--found-anew/s)
    await run(laptop, 'test ! -e /var/lib/inxt -a ! -e /etc/inxt')
  })

  test('an administrator makes an invitation on a laptop, and root revokes it on any server', async () => {
    const [invite, members, revoke] = await guide('Invite')
    const made = await run(laptop, invite!)
    const id = /revoke (\w+)/.exec(made)![1]!
    assert.match(
      await run(first, members!),
      new RegExp(`host1 +edge, sequencer[^]*ada@host4 +administrator[^]*${id} +publisher.*mysite`),
    )
    await run(second, `sudo ${revoke!.replace('ID', id)}`)
    const guest = 'XDG_CONFIG_HOME=guest inxt network join INVITATION'
    assert.match(
      await run(laptop, guest, { invitation: /inxt1_\S+/.exec(made)![0], code: 1 }),
      /or was revoked/,
    )
  })

  test('a colleague publishes the site, and cannot after a removal', async () => {
    const colleague = 'XDG_CONFIG_HOME=colleague inxt'
    await run(laptop, `${colleague} network join ${invitations[1]} --as ben`)
    await run(laptop, `echo ben >site/ben.txt; ${colleague} publish site mysite`)
    const [remove] = await guide('Remove')
    assert.match(
      await run(laptop, remove!.replace('ada@laptop', 'ben')),
      /ben published the live version of mysite/,
    )
    const { stderr } = await laptop.run(`echo again >site/ben.txt; ${colleague} publish site mysite`)
    assert.match(stderr, /ben was removed/)
    assert.equal(await run(laptop, 'curl https://mysite.cdn.example.org/ben.txt'), 'ben\n')
  })

  test('a dashboard signs with the key of its machine only for the code that it printed', async () => {
    const signIn = (server: Server, port: number, code: string): Promise<string> =>
      run(
        server,
        `curl -q -s -d '{"passphrase":"${code}"}' http://127.0.0.1:${port}/sign-in/local | cut -c1-40`,
      )
    assert.match(await signIn(second, 9480, ''), /wallet\/locked/)
    await run(laptop, 'inxt dashboard >dashboard.log 2>&1 & echo $! >dashboard.pid')
    const printed = async () => /code=(\S+)/.exec(await run(laptop, 'cat dashboard.log'))?.[1]
    const code = await until('the dashboard prints its address', 60_000, printed)
    assert.match(await signIn(laptop, 5390, ''), /wallet\/locked/)
    assert.match(await signIn(laptop, 5390, code), /"address":"0x/)
    await run(laptop, 'kill $(cat dashboard.pid)')
  })

  test('a build server publishes with a deploy key and the profile at the suffix', async () => {
    await run(laptop, 'inxt key deploy new mysite')
    const builder = 'XDG_CONFIG_HOME=builder NODE_EXTRA_CA_CERTS=issuer.pem inxt'
    await until(
      'the suffix has a certificate',
      180_000,
      async () => (await laptop.run('curl https://cdn.example.org/')).stdout || undefined,
    ).catch(async cause => {
      assert.fail(`${cause}\n${(await laptop.run('curl https://cdn.example.org/')).stderr}\n${await logs()}`)
    })
    await run(laptop, `${builder} network add cdn.example.org`)
    const options = '--network cdn.example.org --wallet mysite.deploy-key.json'
    await run(laptop, `echo two >site/index.html; ${builder} publish site mysite ${options}`)
  })

  test('no edge has banned another one for its records', async () => {
    for (const { address } of [first, second, third]) {
      const { stdout } = await laptop.run(`curl http://${address}/inxt/status`)
      assert.equal(JSON.parse(stdout).grid.shunned, 0, address)
    }
  })

  test('every edge has the certificates of the sites and of the suffix, also without a visit', async () => {
    for (const { address } of [first, second, third])
      await until(`${address} has both`, 90_000, async () => {
        const { stdout } = await laptop.run(`curl http://${address}/inxt/status`)
        return JSON.parse(stdout).certificates.held >= 2 || undefined
      })
  })

  test('without the first server no page fails, a change waits for the failover, and a publication works', async t => {
    const [, publish, read] = await guide('Publish')
    const reading = new AbortController()
    const pages: string[] = []
    const reader = (async () => {
      while (!reading.signal.aborted) {
        const { stdout, stderr } = await laptop.run(read!)
        pages.push(stdout + stderr)
        await delay(1000, reading.signal)
      }
    })()
    t.after(() => reading.abort())
    // On a slow machine the edges take over before the commands run, and the one with the lowest key does that.
    const list: MemberList = JSON.parse((await laptop.run('inxt network members --json')).stdout)
    const keyOf = (server: Server): string =>
      list.members.find(one => one.address === server.address)!.peerKey!
    if (keyOf(second) < keyOf(third)) [second, third] = [third, second]
    await bed.partition([[1]])
    await run(first, 'kill -9 $(cat /run/edge.pid); rm -rf /var/lib/inxt /etc/inxt')
    await run(laptop, 'echo three >site/index.html')
    const waiting = run(laptop, 'inxt name register other')
    waiting.catch(() => {})
    let text = ''
    for (const command of await commandsIn('operating/running-it.md', 'Sequencer failover'))
      text += await run(third, command)
    t.diagnostic(text + (await waiting))
    assert.equal(records.size, 4)
    await run(laptop, publish!)
    await until('the new version is read', 120_000, async () => pages.at(-1) === 'three\n' || undefined)
    reading.abort()
    await reader
    assert.deepEqual([...new Set(pages)], ['two\n', 'three\n'])
  })

  test('a server listens at the IPv6 address that it has gained, and is then uninstalled', async () => {
    await run(second, 'ip address add 2001:db8::2/128 dev lo; ip -6 route add default dev lo')
    const [again] = await recipe('IPv6 and NAT')
    assert.match(await run(second, `${again} --set edge.shutdownDelayMs=0`), /IN AAAA 2001:db8::2/)
    await run(second, 'curl -fsg http://[2001:db8::2]/inxt/status')
    const [uninstall] = await recipe('Uninstall')
    assert.match(await run(third, `${uninstall} --yes`, { code: 1 }), /is the sequencer/)
    const report = await run(second, `${uninstall} --yes`)
    assert.equal(records.size, 2)
    const traces = '/etc/inxt /var/lib/inxt /etc/systemd/system/inxt* .config/inxt/networks/*'
    assert.equal(await run(second, `ls -d ${traces} 2>/dev/null; ss -Hltn`), '')
    // The servers of a test bed see each other's processes, and userdel spares a user whose id has one.
    assert.match(report + (await run(second, 'id inxt || true')), /no such user|currently used by process/)
    assert.match(await run(third, `${uninstall} --yes`, { code: 1 }), /is the only edge.*--discard-copies/s)
  })
})
