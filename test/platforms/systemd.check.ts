// The shipped units under a real systemd, with the release archive and the commands of the manual. It needs Debian's
// systemd-container, dnsmasq-base and bubblewrap.

import assert from 'node:assert/strict'
import { copyFile, mkdir, readFile, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { isIPv4 } from 'node:net'
import { basename, join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { devnetMnemonic, startAnvil } from '../../registry-contract/io/deployment/anvil.ts'
import { digShort } from '../e2e/tools.ts'
import { temporaryFolder } from '../harness/place.ts'
import { outputOf, projectRoot, ran, startProcess, until } from '../harness/processes.ts'
import { commandsIn } from '../manual/commands-in.ts'
import { assertOutput, stepsIn } from '../manual/examples.ts'
import { enterPrivateNetwork } from '../private-network.ts'
import { bootMachine, type Machine } from './container.ts'
import { archiveFor, releaseName } from './downloads.ts'

enterPrivateNetwork()

describe('under systemd', () => {
  const stack = new AsyncDisposableStack()
  let folder: string
  let machine: Machine
  let machines = 0
  const shared = (path = ''): string => join(folder, 'shared', path)

  /** Runs the commands of a section of the manual. */
  async function follow(page: string, section: string, address = '127.0.0.2'): Promise<void> {
    const lines = await commandsIn(page, section)
    for (const line of lines) {
      const command = line
        .replaceAll('sudo ', '')
        .replaceAll('inxt-0.11.0-linux-x64', releaseName(process.arch))
        .replace('$(npm root -g)', '/opt/inxt/current/node_modules')
        .replace('203.0.113.7', address)
      await machine.run(command)
    }
  }

  /** Replaces the machine by an empty one with the program. */
  async function replaceMachine(): Promise<void> {
    await machine?.[Symbol.asyncDispose]()
    machine = await bootMachine(join(folder, `machine${++machines}`), shared())
    await follow('installation.md', 'The release archive')
  }

  const functionAt = (address: string, host: string): Promise<string> =>
    until(`the function answers at ${address}`, 60_000, async () => {
      const { stdout } = await ran('curl', ['-sS', '-H', `Host: ${host}`, `http://${address}/hello`])
      assert.equal(stdout, 'the function ran')
      return stdout
    })

  before(async () => {
    folder = await temporaryFolder('systemd', stack)
    await mkdir(shared('site/functions'), { recursive: true })
    await copyFile(archiveFor(process.arch), shared(basename(archiveFor(process.arch))))
    await writeFile(shared('site/index.html'), 'a site')
    await writeFile(shared('site/_functions.json'), '{}')
    await writeFile(
      shared('site/functions/hello.js'),
      "export default { fetch: () => new Response('the function ran') }",
    )
    await writeFile(shared('renewal-wallet.json'), JSON.stringify({ mnemonic: devnetMnemonic, account: 0 }))
    await writeFile(shared('renewal-passphrase.txt'), 'unused')
    const chain = await startAnvil({ port: 8545 })
    stack.defer(() => chain.stop())
    stack.defer(() => machine?.[Symbol.asyncDispose]())
    await replaceMachine()
    await machine.run(`inxt network deploy --rpc ${chain.url} --wallet renewal-wallet.json --out . --yes`)
  })
  after(() => stack.disposeAsync())

  test('the edge runs functions at the ports of the Internet', async () => {
    const joining = 'inxt edge join 31337-network.json --address 127.0.0.2'
    const send = (currency: string): string =>
      `inxt wallet send $wallet 1000 --currency ${currency} --wallet renewal-wallet.json --yes`
    await machine.run(
      `${joining} > joining.txt & until grep -q Waiting joining.txt; do kill -0 $! || exit 1; sleep 1; done; ` +
        `wallet=$(grep -om1 '0x[0-9a-f]*' joining.txt); ${send('inxt')} && ${send('eth')} && wait $!`,
    )
    assert.match(await machine.run('cat joining.txt'), /This server is an edge of inxt\. Back up/)
    const started = 'systemctl show -p InvocationID inxt-edge'
    const before = await machine.run(started)
    for (const again of [joining, 'inxt edge join'])
      assert.match(await machine.run(again), /Nothing was changed/)
    assert.equal(await machine.run(started), before)
    await machine.run('inxt publish site mysite --wallet renewal-wallet.json --yes')
    await functionAt('127.0.0.2', 'mysite.inxt')
    assert.match(await machine.run('inxt doctor'), /✔ add-ons/)
    await machine.run('systemctl reload inxt-edge')
    await functionAt('127.0.0.2', 'mysite.inxt')
  })

  test('the resolver knows the network', async () => {
    await machine.run(
      'inxt network show > network.json; install -D -m 644 network.json /etc/inxt-resolver/network.json',
    )
    // Users of release 0.5.0 have copied the unit.
    await machine.run(
      'cp /opt/inxt/current/node_modules/inxt/deploy/systemd/inxt-resolver.service /etc/systemd/system/',
    )
    await machine.run('systemctl enable --now inxt-resolver')
    const found = await until('the resolver answers', 60_000, async () =>
      (await digShort('127.0.0.1', 53, 'mysite.inxt')).find(isIPv4),
    ).catch(() => machine.run('false'))
    assert.match(found, /^127\./)
  })

  test('the timer renews a name only near its end', async () => {
    await follow('open-networks/names.md', 'Renew automatically')
    const expiry = async (): Promise<number> =>
      JSON.parse(await machine.run('inxt name show mysite --json')).expiresAt
    const first = await expiry()
    await machine.run('systemctl start inxt-renew@mysite')
    assert.equal(await expiry(), first)
    await machine.run(
      'sed -i "s/--within 60/--within 400/" /etc/systemd/system/inxt-renew@.service; systemctl daemon-reload',
    )
    await machine.run('systemctl start inxt-renew@mysite; systemctl start inxt-renew@mysite')
    assert.equal(Math.round(((await expiry()) - first) / 86_400_000), 365)
  })

  test('the only edge returns with its site on an empty machine at another address', async () => {
    await follow('open-networks/edges.md', 'Back up')
    await replaceMachine()
    await follow('open-networks/edges.md', 'Restore', '127.0.0.3')
    await functionAt('127.0.0.3', 'mysite.inxt')
    await until('DNS names the new address', 60_000, async () =>
      (await digShort('127.0.0.3', 53, 'mysite.inxt')).find(address => address === '127.0.0.3'),
    )
  })

  test('a private network of one edge returns with its chain, and accepts the next publication', async () => {
    await replaceMachine()
    const create = 'inxt network create --domain cdn.example.org --address 127.0.0.4 --authority none --json'
    const { invitations } = JSON.parse(await machine.run(create))
    const laptop = 'XDG_CONFIG_HOME=/shared/laptop inxt'
    await machine.run(`${laptop} network join ${invitations.publisher}; ${laptop} publish site first`)
    await machine.run(`echo kept | ${laptop} kv put key first`)
    await follow('operating/backups.md', 'Backups')
    await machine.run('systemctl is-active inxt-backup.timer; systemctl start inxt-backup')
    assert.equal((await machine.run('ls /mnt/backups/inxt | wc -l')).trim(), '2')
    await machine.run('inxt edge backup --schedule off; test ! -e /etc/systemd/system/inxt-backup.timer')
    await replaceMachine()
    assert.match(
      await machine.run('inxt edge restore inxt-backup.tar.gz --address 127.0.0.4 --original-is-gone'),
      /\.ns\.cdn\.example\.org\. 86400 IN A 127\.0\.0\.4/,
    )
    await functionAt('127.0.0.4', 'first.cdn.example.org')
    assert.equal((await machine.run(`${laptop} kv get key first`)).trim(), 'kept')
    await machine.run(`${laptop} publish site second`)
    assert.match(await machine.run('inxt doctor'), /✔ endpoint/)
  })

  test('the unit of the manual keeps a tunnel running', async () => {
    const page = await readFile(join(projectRoot, 'docs/features/discovery.md'), 'utf8')
    await writeFile(shared('inxt-tunnel.service'), /^```ini\n(.*?)^```/ms.exec(page)![1]!)
    await using _server = createServer((_, response) => response.end('tunnelled')).listen(8000, '127.0.0.1')
    // Debian's installer writes this line, and the empty system lacks it.
    await machine.run('echo 127.0.0.1 localhost >> /etc/hosts')
    await machine.run(`export XDG_CONFIG_HOME=/shared/laptop; inxt name register mysite --yes
      token=$(${/^inxt key new .*/m.exec(page)![0]} | grep -o 'inxtk1_[^ ]*' | head -1)
      cp inxt-tunnel.service /etc/systemd/system
      umask 077; echo INXT_KEY=$token > /etc/inxt-tunnel.env`)
    for (const action of ['enable --now', 'kill -s KILL']) {
      await machine.run(`systemctl ${action} inxt-tunnel`)
      await until(`the tunnel answers after ${action}`, 60_000, async () => {
        const { stdout } = await ran('curl', ['-sH', 'Host: demo.lab.mysite.cdn.example.org', '127.0.0.4'])
        return stdout === 'tunnelled' || undefined
      }).catch(() => machine.run('false'))
    }
    assert.equal((await machine.run('systemctl show --value -p NRestarts inxt-tunnel')).trim(), '1')
  })

  test('the resolver of a household is installed and removed with the output of the manual', async () => {
    await replaceMachine()
    for (const line of [
      'link add home up type veth peer name router',
      'link set router up',
      'address add 192.168.1.2/24 dev home',
      'address add fd00::2/64 dev home nodad',
    ])
      outputOf(await ran('ip', line.split(' ')))
    // The forwarder and the local list stand in for the Internet.
    const forwarder = 'dnsmasq --no-daemon --conf-file= --no-resolv -z -a 127.0.0.1 -p 5335 -A /#/192.0.2.80'
    await stack.use(startProcess(forwarder.split(' '))).printed(/started/)
    await machine.run(`echo nameserver 192.168.1.1 >/etc/resolv.conf
      mkdir -p ~/.config/inxt; cd ~/.config/inxt; echo listed.example >list.txt
      printf 'forward: udp://127.0.0.1:5335\\nnegativeTrustAnchor: .\\nblock: list.txt\\n' >resolver.yaml`)
    for (const section of ['For a household', 'The settings', 'Removal'])
      for (const step of await stepsIn('resolver/installation.md', section))
        assertOutput(
          step,
          await machine.run(step.command.replace('sudo', "INXT_PASSPHRASE='a long password'")),
        )
  })
})
