// The guides to operating and to open networks, command by command, on four hosts: three operators and a publisher,
// each with a wallet, an Ethereum endpoint with the limits of a free plan, and certificates by ACME.
//
// The hosts are network namespaces that share a file system, so /opt, /etc and /var are folders of each host. Without
// systemd, the test adds --foreground, and starts what the unit would start.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { chmod, cp, mkdir, readFile, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { HDNodeWallet } from 'ethers/wallet'
import { type EdgeStatus, edgeApi } from '../../base/api/edge.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { devnetMnemonic, startAnvil } from '../../registry-contract/io/deployment/anvil.ts'
import { createRpc } from '../../registry-contract/io/json-rpc.ts'
import { isBackedUp } from '../../services/backups/data-files.ts'
import { openTestbed, type Testbed, testbedMissing } from '../bed/testbed.ts'
import { temporaryFolder } from '../harness/place.ts'
import {
  inxtPath,
  projectRoot,
  type Ran,
  ran,
  type Started,
  startProcess,
  until,
} from '../harness/processes.ts'
import { commandsIn } from '../manual/commands-in.ts'
import { assertOutput, type Step, stepsIn } from '../manual/examples.ts'
import { toolsMissing } from '../tools.ts'
import { type FreePlan, startFreePlan } from './free-plan.ts'
import { digShort } from './tools.ts'

const [suffix, chainId, publisher] = ['inxt.test', 20_263, 4]
const operators = [1, 2, 3]
const rtts = Array.from({ length: 4 }, (_, i) => Array.from({ length: 4 }, (_, k) => (i === k ? 0 : 5)))
const entryPoint = inxtPath
const missing = testbedMissing() || toolsMissing('pebble', 'openssl', 'curl', 'dig')

describe('from the documentation alone', { skip: missing }, () => {
  const stack = new AsyncDisposableStack()
  const services = new Map<number, Started>()
  let folder: string
  let machines: Testbed
  let endpoint: FreePlan
  let profileUrl: string
  let asFounder: (...words: string[]) => Promise<string>
  let authority: { url: string; manage: string; certificate: string }

  const home = (host: number): string => join(folder, `host${host}`)
  const environment = (host: number): NodeJS.ProcessEnv => ({
    PATH: `${home(host)}/usr/local/bin:${process.env['PATH']}`,
    HOME: home(host),
    CURL_HOME: home(host),
    INXT_PASSPHRASE: 'correct horse battery',
    NODE_EXTRA_CA_CERTS: authority?.certificate,
    XDG_CONFIG_HOME: join(home(host), 'config'),
    XDG_CACHE_HOME: join(folder, 'cache'),
    NO_COLOR: '1',
  })

  /** A command of the documentation, as this host has to run it. */
  function translate(host: number, command: string): string {
    return command
      .replace(
        /^sudo inxt (doctor|edge (join|backup|restore|leave))[^;]*/,
        '$& --data /var/lib/inxt --config /etc/inxt/edge.json',
      )
      .replace(/^sudo /, '')
      .replace(/^(useradd|npm install) .*/, 'true')
      .replaceAll(/(?<![\w.:/])\/(opt|etc|var|usr)\//g, `${home(host)}/$1/`)
      .replace(' -C / ', ` -C ${home(host)} `)
      .replace('network add inxt.example.org', `network add ${profileUrl}`)
      .replaceAll('inxt.example.org', suffix)
      .replaceAll('203.0.113.7', machines.address(host))
      .replace(/^(inxt edge init .*)$/, `$1 --authority ${authority.url}`)
  }

  async function run(host: number, command: string): Promise<Ran> {
    const line = translate(host, command)
    if (line.startsWith('systemctl ')) return systemctl(host, line)
    const [program, ...inside] = machines.inside(host)
    const values = Object.entries(environment(host)).flatMap(([name, value]) =>
      value ? [`${name}=${value}`] : [],
    )
    const words = [...inside, 'env', '-i', ...values, 'sh', '-c', line]
    const result = await ran(program!, words, { cwd: home(host), timeoutMs: 240_000 })
    const text = `host ${host}: ${line}\n${result.stdout}${result.stderr}`
    if (line.startsWith('inxt edge init')) {
      // The new wallet is empty, and nothing else is missing.
      const failed = [...result.stdout.matchAll(/✖ (\w+)/g)].map(([, name]) => name)
      assert.deepEqual(failed, ['funds'], text)
    } else assert.equal(result.code, 0, text)
    return result
  }

  function startJoining(host: number, command: string): Started {
    const options = `--foreground --address 203.0.113.7 --set certificates.authority=${authority.url}`
    const line = `exec ${translate(host, `${command} ${options}`)}`
    const launch = { cwd: home(host), env: environment(host), stopSignal: 'SIGKILL' } as const
    const started = stack.use(startProcess([...machines.inside(host), 'sh', '-c', line], launch))
    services.set(host, started)
    return started
  }

  /** Compares the output, after it has been given the names and paths of the documentation. */
  async function follow(host: number, step: Step): Promise<string> {
    const { stdout } = await run(host, step.command)
    assertOutput(
      step,
      stdout
        .replaceAll(home(host), '')
        .replaceAll(suffix, 'inxt.example.org')
        .replaceAll(machines.address(host), '203.0.113.7'),
    )
    return stdout
  }

  async function runAll(host: number, page: string, section: string): Promise<string> {
    let text = ''
    for (const step of await stepsIn(page, section)) text += await follow(host, step)
    return text
  }

  async function systemctl(host: number, line: string): Promise<Ran> {
    const running = services.get(host)
    if (running !== undefined) {
      const ended = once(running.child, 'exit')
      running.child.kill('SIGTERM')
      await until(
        'the edge leaves',
        60_000,
        async () => running.output().includes('the edge is shutting down') || undefined,
      )
      running.child.kill('SIGTERM') // skips the delay
      await ended
      services.delete(host)
    }
    if (!line.includes('disable')) {
      const unit = await readFile(join(projectRoot, 'deploy/systemd/inxt-edge.service'), 'utf8')
      const start = translate(host, /^ExecStart=(.*)$/m.exec(unit)![1]!)
      const launch = { env: environment(host), stopSignal: 'SIGKILL' } as const
      services.set(
        host,
        stack.use(startProcess([...machines.inside(host), 'sh', '-c', `exec ${start}`], launch)),
      )
    }
    return { code: 0, stdout: '', stderr: '' }
  }

  before(async () => {
    folder = await temporaryFolder('operating', stack)
    machines = await openTestbed(rtts)
    stack.defer(() => machines.close())
    authority = await startAuthority()
    await startNetwork()
    await Promise.all([...operators, publisher].map(prepareHost))
  })
  after(() => stack.disposeAsync())

  /** Pebble at the hub, which asks the first edge for names and validates at the usual ports. */
  async function startAuthority(): Promise<typeof authority> {
    const [certificate, key] = [join(folder, 'pebble.crt'), join(folder, 'pebble.key')]
    const subject = ['-subj', '/CN=pebble', '-addext', `subjectAltName=IP:${machines.hub}`]
    const options = ['-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-days', '2']
    await ran('openssl', ['req', ...options, ...subject, '-keyout', key, '-out', certificate])
    const pebble = {
      listenAddress: `${machines.hub}:14000`,
      managementListenAddress: `${machines.hub}:15000`,
      certificate,
      privateKey: key,
      httpPort: 80,
      tlsPort: 443,
    }
    await writeFile(join(folder, 'pebble.json'), JSON.stringify({ pebble }))
    const words = ['-config', join(folder, 'pebble.json'), '-dnsserver', `${machines.address(1)}:53`]
    const env = { ...process.env, PEBBLE_VA_NOSLEEP: '1' }
    const child = spawn('pebble', words, { env, stdio: 'ignore' })
    stack.defer(() => void child.kill('SIGKILL'))
    return { url: `https://${machines.hub}:14000/dir`, manage: `https://${machines.hub}:15000`, certificate }
  }

  /** What the operator of the network does: contracts, profile and faucet. Blocks come every second. */
  async function startNetwork(): Promise<void> {
    const chain = await startAnvil({ host: machines.hub, port: 0, chainId })
    stack.defer(() => chain.stop())
    endpoint = await startFreePlan(machines.hub, chain.url, { perSecond: 25, rangeMax: 10 })
    stack.defer(() => endpoint.close())
    const server = createServer(async (_, response) => {
      response.end(await readFile(join(folder, 'network.json')))
    })
    await new Promise<void>(resolve => server.listen(0, machines.hub, resolve))
    stack.defer(() => void server.close())
    profileUrl = `http://${machines.hub}:${(server.address() as AddressInfo).port}/network.json`

    const wallet = join(folder, 'wallet.json')
    const env = { ...environment(0), PATH: process.env['PATH'] }
    const inxt = async (...words: string[]): Promise<string> => {
      const values = Object.entries(env).flatMap(([name, value]) => (value ? [`${name}=${value}`] : []))
      const { code, stdout, stderr } = await ran('env', [...values, process.execPath, entryPoint, ...words])
      assert.equal(code, 0, `inxt ${words.join(' ')}: ${stderr}`)
      return stdout
    }
    await writeFile(join(folder, 'key'), HDNodeWallet.fromPhrase(devnetMnemonic).privateKey)
    await inxt('wallet', 'import', '--from', join(folder, 'key'), '--wallet', wallet)
    const faucet = `${machines.hub}:8090`
    const [deploy] = await stepsIn('open-networks/founding.md', 'A test network')
    const [, ...args] = deploy!.command
      .replace('https://ethereum.example', chain.url)
      .replace('inxt.example.org', suffix)
      .replace('https://faucet.example', `http://${faucet}`)
      .split(' ')
    const deployed = await inxt(...args, '--out', folder, '--wallet', wallet)
    assertOutput(deploy!, deployed.replaceAll(suffix, 'inxt.example.org').replaceAll(folder, 'deployments'))
    const profile = join(folder, `${chainId}-network.json`)
    asFounder = (...words) => inxt(...words, '--network', profile, '--wallet', wallet)
    await asFounder('shop', '--price', '0.0001', '--add', '1000', '--yes')
    const giving = [entryPoint, 'faucet', '--network', profile, '--wallet', wallet, '--listen', faucet]
    const child = spawn(process.execPath, giving, { env, stdio: 'ignore' })
    stack.defer(() => void child.kill('SIGKILL'))
    const text = await readFile(profile, 'utf8')
    await writeFile(join(folder, 'network.json'), text.replace(chain.url, endpoint.url))
    const rpc = createRpc({ url: chain.url })
    // Proofs need a block that is final.
    await rpc.call('anvil_mine', ['0x78'])
    await rpc.call('evm_setAutomine', [false])
    await rpc.call('evm_setIntervalMining', [1])
    await rpc.close()
  }

  /** An empty server: a firewall, and a release archive that starts the program of this checkout. */
  async function prepareHost(host: number): Promise<void> {
    for (const path of ['usr/local/bin', 'config', 'mysite'])
      await mkdir(join(home(host), path), { recursive: true })
    const program = `#!/bin/sh\nexec ${process.execPath} ${entryPoint} "$@"\n`
    if (host === publisher) {
      await writeFile(join(home(host), 'mysite/index.html'), '<h1>Hello</h1>')
      await writeFile(join(home(host), 'usr/local/bin/inxt'), program, { mode: 0o755 })
      return
    }
    const rules = 'ct state established,related accept\niif lo accept\nip protocol icmp accept'
    await writeFile(
      join(home(host), 'firewall'),
      `table inet filter {\nchain input {\ntype filter hook input priority 0; policy drop;\n${rules}\n}\n}\n`,
    )
    await run(host, 'nft -f firewall')
    const name = 'inxt-0.11.0-linux-x64'
    await mkdir(join(home(host), name, 'bin'), { recursive: true })
    await writeFile(join(home(host), name, 'bin/inxt'), program)
    await chmod(join(home(host), name, 'bin/inxt'), 0o755)
    await run(host, `tar -czf ${name}.tar.gz ${name}`)
  }

  const statusOf = (host: number): Promise<EdgeStatus> =>
    callEdge({ address: machines.address(host), httpPort: 80 }, edgeApi.status)

  test('three operators bring up edges', async t => {
    const page = 'open-networks/edges.md'
    const install = async (host: number): Promise<void> => {
      await runAll(host, 'installation.md', 'The release archive')
      for (const command of await commandsIn('installation.md', 'Firewall'))
        if (command.startsWith('sudo nft ')) await run(host, command)
    }
    await Promise.all(operators.map(install))
    const [founding] = await commandsIn('open-networks/founding.md', '3. Start the edges')
    await cp(join(folder, 'network.json'), join(home(1), 'network.json'))
    const first = startJoining(1, founding!)
    await run(1, (await first.printed(/has a faucet: (.*)/))[1]!.replace(home(1), ''))
    await first.printed(/no other edge answers.*This server is an edge of/s, 180_000)

    // A stranger has only ETH, and the profile that the first edge serves.
    const served = `http://${machines.address(1)}/.well-known/inxt-network.json`
    const [joining] = await stepsIn(page, 'Join')
    const stranger = async (): Promise<void> => {
      const second = startJoining(2, `${joining!.command.replace('inxt.example.org', served)} --yes`)
      const [, wallet, eth] = await second.printed(/this edge is (0x\w+)\..* so ([\d.]+) ETH alone/s)
      await asFounder('wallet', 'send', wallet!, eth!, '--currency', 'eth', '--yes')
      await second.printed(/This server is an edge of/, 240_000)
      const printed = second.output().replaceAll(/^\{.*\n/gm, '')
      assertOutput(joining!, printed.replaceAll(suffix, 'inxt.example.org'))
      assert.match(printed, /bought 100 INXT for 0\.01 ETH/)
    }
    const byHand = async (): Promise<void> => {
      const paths = '/var/lib/inxt --config /etc/inxt/edge.json'
      const { stdout } = await run(3, `inxt edge init ${paths} --network ${profileUrl} --address 203.0.113.7`)
      assert.match(stdout, /has a faucet/)
      await run(
        3,
        `inxt wallet fund --network ${join(folder, 'network.json')} --wallet /var/lib/inxt/operator.json`,
      )
      await run(3, 'systemctl enable --now inxt-edge')
    }
    await Promise.all([stranger(), byHand()])
    const fetched = async (url: string, ...words: string[]) =>
      (await ran('curl', ['-sS', url, ...words])).stdout
    const profile = JSON.parse(await fetched(served.replace(machines.address(1), machines.address(2))))
    const founded = JSON.parse(await readFile(join(folder, 'network.json'), 'utf8'))
    assert.deepEqual([profile.rpc, profile.addresses], [founded.rpc, founded.addresses])
    const startPage = await fetched(`http://${machines.address(2)}/`, '-H', `Host: ${suffix}`)
    for (const text of [`sudo inxt edge join ${suffix}<`, '100 INXT', '0.0001 ETH'])
      assert.ok(startPage.includes(text), startPage)
    await until('all edges name each other', 120_000, async () => {
      const seen = await Promise.all(operators.map(host => statusOf(host).catch(() => undefined)))
      return seen.every(status => status?.serving.length === operators.length) || undefined
    })
    assert.match(await follow(1, (await stepsIn(page, 'Check'))[0]!), /DNS lists this edge/)
    t.diagnostic(`requests: ${JSON.stringify(Object.fromEntries(endpoint.counts))}`)
  })

  test('a publisher publishes a site, and reads it over HTTPS', async () => {
    const guide = 'open-networks/publishing.md'
    await runAll(publisher, guide, 'Publishing to an open network')
    await runAll(publisher, 'open-networks/founding.md', '4. Delegate the suffix')
    await runAll(publisher, guide, 'Get a wallet')
    const [publish, read, show] = await stepsIn(guide, 'Publish')
    await follow(publisher, publish!)
    const host = `mysite.${suffix}`
    const addresses = await until('DNS names every edge', 60_000, async () => {
      const found = await digShort(machines.address(2), 53, host)
      return found.length === operators.length ? found : undefined
    })
    // A resolver would find these addresses, and a browser knows the authority.
    const root = await ran('curl', ['-sS', '--cacert', authority.certificate, `${authority.manage}/roots/0`])
    await writeFile(join(home(publisher), 'root.pem'), root.stdout)
    await writeFile(
      join(home(publisher), '.curlrc'),
      `silent\nshow-error\nfail\ncacert = "root.pem"\nresolve = "${host}:443:${addresses.join()}"\n`,
    )
    const body = await until('the certificate is issued', 180_000, () =>
      run(publisher, read!.command).then(
        ({ stdout }) => stdout,
        () => undefined,
      ),
    )
    assertOutput(read!, body)
    await follow(publisher, show!)
    const [preview] = await commandsIn('publishing/versions.md', 'Preview')
    const { url } = JSON.parse((await run(publisher, `${preview} --json`)).stdout) as { url: string }
    assert.match(url, /^https:\/\/bafy\w+\.ipfs\.inxt\.test\/$/)
    const shown = `curl --resolve ${new URL(url).host}:443:${addresses.join()} ${url}`
    const namesOf = async (command: string): Promise<string | undefined> => {
      const line = `${command} -o /dev/null -w '%{certs}'`
      const { stdout } = await until(`a certificate for ${command}`, 180_000, () => run(publisher, line))
      return new X509Certificate(stdout.slice(stdout.indexOf('-----BEGIN'))).subjectAltName
    }
    assert.equal(await namesOf(shown), `DNS:*.ipfs.${suffix}`)
    assert.equal(await namesOf(read!.command), `DNS:${host}`, 'an open network has no wildcard for sites')
    const [start] = await digShort(machines.address(2), 53, suffix)
    assert.equal(await namesOf(`curl --resolve ${suffix}:443:${start} https://${suffix}/`), `DNS:${suffix}`)
    assert.match(await runAll(publisher, guide, 'Use your own domain'), /\w{32}\.a\.ns\.inxt\.test/)
  })

  test('an edge is restored on an empty disk, another one leaves', async () => {
    await runAll(1, 'open-networks/edges.md', 'Back up')
    const files = (await run(1, "find /var/lib/inxt -type f -printf '%P\\n'")).stdout.trim().split('\n')
    const unlisted = files.filter(path => isBackedUp(path) === undefined)
    assert.deepEqual(unlisted, [], 'Add these files to a list in services/backups/data-files.ts.')
    const { peer, certificates } = await statusOf(1)
    await run(1, 'systemctl disable --now inxt-edge')
    await run(1, 'rm -r /etc/inxt /var/lib/inxt')
    await runAll(1, 'open-networks/edges.md', 'Restore')
    await run(1, 'systemctl restart inxt-edge')
    await until(
      'the restored edge serves',
      60_000,
      async () =>
        (await statusOf(1).catch(() => undefined))?.serving.includes(machines.address(1)) || undefined,
    )
    const restored = await statusOf(1)
    assert.deepEqual([restored.peer, restored.certificates.held], [peer, certificates.held])
    const [leave] = await stepsIn('open-networks/edges.md', 'Leave')
    assert.match(await follow(3, leave!), /This edge was removed from DNS/)
    await until(
      'DNS names two edges',
      60_000,
      async () => (await digShort(machines.address(2), 53, `mysite.${suffix}`)).length === 2 || undefined,
    )
  })

  test('without the chain, doctor and status still check the edges', async () => {
    await endpoint.close()
    const [doctor] = await commandsIn('open-networks/edges.md', 'Check')
    const { stdout } = await run(2, `${doctor}; test $? = 1`)
    for (const line of [/✖ endpoint/, /✔ edge/, /DNS lists this edge/, /✔ add-ons/])
      assert.match(stdout, line)
    assert.match((await run(publisher, 'inxt status')).stdout, /serving/)
    assert.match(
      (await run(publisher, 'inxt doctor mysite; test $? = 1')).stdout,
      /edges send the start page/,
    )
  })
})
