// Services of a laptop and of a local network, found from another network: two network namespaces with a link between
// them. The devnet and the laptop are in the first, a colleague and a printer in the second.

import assert from 'node:assert/strict'
import type { ChildProcess } from 'node:child_process'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { isAlive } from '../../base/io/file.ts'
import type { Network } from '../../client/network/network-profile.ts'
import type { ServicesResponse } from '../../features/discovery/api.ts'
import { createSrpClient } from '../../resolver/update/testing-srp-client.ts'
import { type Namespace, openNamespace } from '../conformance/namespace.ts'
import { namespaceMissing } from '../conformance/tools.ts'
import { atStandardPorts, startDevnet } from '../harness/launcher.ts'
import { inxtPath, outputOf, projectRoot, type Ran, ran, until } from '../harness/processes.ts'
import { toolsMissing } from '../tools.ts'

const laptop = '10.9.0.1'
const printer = '10.9.0.2'
const zeroconf = '/usr/lib/python3/dist-packages/zeroconf'
const skip =
  namespaceMissing() || toolsMissing('dig', 'curl', 'python3', zeroconf, 'avahi-browse', 'avahi-daemon')
const deadlineMs = 60_000
const localnet = 'net.ipv4.conf.all.route_localnet'

/** Avahi with a system bus of its own, since the machine may run both. */
const avahi = `
mount -t tmpfs none /run && mkdir -p /run/dbus /run/avahi-daemon
dbus-daemon --system --nofork --nopidfile & bus=$!
trap 'kill $bus $daemon; wait' TERM
while ! test -S /run/dbus/system_bus_socket; do sleep 0.05; done
printf '[server]\\nuse-ipv6=no\\n[wide-area]\\nenable-wide-area=yes\\n' > /run/avahi.conf
avahi-daemon --no-drop-root --no-chroot --no-rlimits -f /run/avahi.conf & daemon=$!
wait $daemon
`

const scanner = `
import signal, socket, zeroconf
name = 'Scanner 3._http._tcp.local.'
address = socket.inet_aton('${printer}')
info = zeroconf.ServiceInfo('_http._tcp.local.', name, 8080, addresses=[address], server='scanner.local.')
zeroconf.Zeroconf(interfaces=['${printer}']).register_service(info)
signal.pause()
`

const greeter = `
const greet = client => client.on('error', () => {}).pipe(client).write('hello\\n')
require('net').createServer(greet).listen(7000, '127.0.0.1')
`

describe('services', { skip }, () => {
  const stack = new AsyncDisposableStack()
  let office: Namespace
  let elsewhere: Namespace
  let data: string
  let network: Network
  let home: ChildProcess

  const command = (...words: string[]): [string, string[]] => {
    const folders = ['CONFIG', 'CACHE'].map(kind => `XDG_${kind}_HOME=${join(office.folder, kind)}`)
    return ['env', [...folders, process.execPath, inxtPath, ...words]]
  }
  const inxt = async (text: string): Promise<string> => {
    const words = `${text} --data ${data} --yes --json`.split(' ')
    return outputOf(await office.run(...command(...words)))
  }
  /** Asks the second edge. */
  const ask = async (type: string, name: string): Promise<string[]> => {
    const words = ['@127.0.1.2', '+tries=3', '+time=5', '+short', type, `${name}.lab.mysite.inxt`]
    return (await office.run('dig', words)).stdout.split('\n').filter(Boolean)
  }

  before(async () => {
    office = await openNamespace([], '127.0.0.1', stack)
    elsewhere = await openNamespace([], laptop, stack)
    const [link, ...others] = [
      `link add inxt0 netns ${office.name} type veth peer name inxt0 netns ${elsewhere.name}`,
      `-n ${office.name} addr add ${laptop}/24 dev inxt0`,
      `-n ${elsewhere.name} addr add ${printer}/24 dev inxt0`,
      `-n ${office.name} link set inxt0 up`,
      `-n ${elsewhere.name} link set inxt0 up`,
      // The edges have loopback addresses, which the other network reaches over the link.
      ...[office, elsewhere].map(({ name }) => `netns exec ${name} sysctl -qw ${localnet}=1`),
      `-n ${elsewhere.name} route del local 127.0.0.0/8 dev lo table local`,
      `-n ${elsewhere.name} route add 127.0.1.0/24 via ${laptop} src ${printer}`,
    ]
    for (const words of [link!, ...others]) assert.equal((await ran('ip', words.split(' '))).code, 0, words)
    data = join(office.folder, 'net')
    const devnet = stack.use(await startDevnet({ ...office.launch, flags: atStandardPorts(data, 2) }))
    network = await devnet.network()
  })
  after(() => stack.disposeAsync())

  test('a web server on a laptop has a name for a colleague in another network', async () => {
    await office.file('index.html', 'hello from the laptop')
    const server = `-m http.server 80 --bind ${laptop} --directory ${office.folder}`
    await office.start('web', 'python3', server.split(' '))
    await inxt('name register mysite')
    await inxt(`service register demo --type _http._tcp --port 80 --under lab.mysite --host ${laptop}`)
    const resolver = `resolver --data ${data} --listen ${laptop}:53 --allow 10.9.0.0/24 --page off`
    await office.start('resolver', ...command(...resolver.split(' ')))
    const page = await until('the page of the laptop', deadlineMs, async () => {
      const { code, stdout } = await elsewhere.run('curl', ['-sS', 'http://demo.lab.mysite.inxt/'])
      return code === 0 ? stdout : undefined
    })
    assert.equal(page, 'hello from the laptop')
    assert.deepEqual(await ask('PTR', '_http._tcp'), ['demo._http._tcp.lab.mysite.inxt.'])
  })

  test('an edge carries the requests for a web server that nobody else can reach', async () => {
    await elsewhere.file('index.html', 'hello from behind a router')
    const server = `-m http.server 8000 --bind 127.0.0.1 --directory ${elsewhere.folder}`
    const web = await elsewhere.start('web', 'python3', server.split(' '))
    const words = 'service register home --type http --port 8000 --under lab.mysite --through-edge'
    home = await elsewhere.start('home', ...command(...words.split(' '), '--data', data, '--yes'))
    const fetched = (expected: string): Promise<true> =>
      until(`${expected} from the home`, deadlineMs, async () => {
        const { stdout } = await office.run('curl', ['-sS', '-m', '10', 'http://home.lab.mysite.inxt/'])
        return stdout.includes(expected) || undefined
      })
    await fetched('hello from behind a router')
    assert.match(await elsewhere.logOf('home'), /forwards the requests for home/)
    const awaitAnswers = (count: number): Promise<true> =>
      until(`${count} in answers`, deadlineMs, async () => {
        return (await ask('SRV', 'home._http._tcp')).length === count || undefined
      })
    web.kill('SIGKILL')
    await awaitAnswers(0)
    const direct = ['-sS', '-H', 'Host: home.lab.mysite.inxt', 'http://127.0.1.2/']
    assert.match((await office.run('curl', direct)).stdout, /503.*does not pass its health check/s)
    await elsewhere.start('web', 'python3', server.split(' '))
    await awaitAnswers(2)
    assert.match(await elsewhere.logOf('home'), /http:\/\/home\.lab\.mysite\.localhost:\d+\//)
    const url = `https://home.lab.mysite.inxt:${network.edges[0]!.httpsPort}/`
    const authority = join(data, 'authority', 'local-authority.pem')
    await until('the page by HTTPS', deadlineMs, async () => {
      const { stdout } = await office.run('curl', ['-sS', '-m', '10', '--cacert', authority, url])
      return stdout.includes('behind a router') || undefined
    })
    assert.match(await elsewhere.logOf('home'), /home fails its health check/)
  })

  test('two edges carry a TCP service whose server speaks first', async () => {
    await elsewhere.start('echo', process.execPath, ['-e', greeter])
    const words =
      'service register db --type db --port 7000 --host 127.0.0.1 --under lab.mysite --through-edge'
    await elsewhere.start(
      'db',
      ...command(...words.split(' '), '--edge-port', '21007', '--data', data, '--yes'),
    )
    for (const edge of ['127.0.1.1', '127.0.1.2'])
      await until(`the greeting through ${edge}`, deadlineMs, async () => {
        const talk = `exec 3<>/dev/tcp/${edge}/21007; read -t9 a <&3; echo you >&3; read -t9 b <&3; echo $a $b`
        return (await office.run('bash', ['-c', talk])).stdout === 'hello you\n' || undefined
      })
    await until('both edges in DNS', deadlineMs, async () => (await ask('A', 'db')).length === 2 || undefined)
  })

  const awaitStates = (name: string, expected: string): Promise<boolean> =>
    until(`${name} is ${expected}`, deadlineMs, async () => {
      const { stdout } = await office.run('curl', ['-sS', 'http://127.0.1.2/v1/services/mysite?state=any'])
      const named = (JSON.parse(stdout) as ServicesResponse).services.filter(one => one.name === name)
      assert.equal(
        named
          .map(({ state }) => state)
          .sort()
          .join(' '),
        expected,
      )
      return true
    })
  const awaitLog = (label: string, pattern: RegExp, place = office): Promise<true> =>
    until(`${pattern}`, deadlineMs, async () => pattern.test(await place.logOf(label)) || undefined)

  test('two machines share the requests of a name, and one gets all when the other fails', async () => {
    const server = "require('http').createServer((_, response) => response.end('second')).listen(8002)"
    const web = await office.start('second web', process.execPath, ['-e', server])
    const words = 'service register home --type http --port 8002 --under lab.mysite --through-edge --yes'
    const [env, [, ...rest]] = command(...words.split(' '), '--data', data)
    // A new machine needs the chain for its admission, and only the office reaches that.
    const second = await office.start('second', env, [`XDG_CONFIG_HOME=${elsewhere.folder}`, ...rest])
    const pages = async (): Promise<string[]> => {
      const args = ['-sS', '-w', '\\n', '-H', 'Host: home.lab.mysite.inxt', 'http://127.0.1.2/?[1-10]']
      return [...new Set((await office.run('curl', args)).stdout.trim().split('\n'))].sort()
    }
    const first = 'hello from behind a router'
    await awaitLog('second', /127.0.1.2 forwards/)
    await awaitStates('home', 'passing passing passing passing')
    assert.deepEqual(await pages(), [first, 'second'])
    // Like a machine without power, a stopped process closes no connection.
    second.kill('SIGSTOP')
    await awaitStates('home', 'failing failing passing passing')
    assert.deepEqual(await pages(), [first])
    second.kill('SIGCONT')
    await awaitLog('second', /lost the connection to the edge 127.0.1.2.*127.0.1.2 forwards/s)
    assert.deepEqual(await pages(), [first, 'second'])
    web.kill('SIGKILL')
    await awaitStates('home', 'critical critical passing passing')
    assert.deepEqual([await pages(), (await ask('A', 'home')).length], [[first], 2])
    second.kill('SIGTERM')
    await awaitStates('home', 'passing passing')
    assert.doesNotMatch(await elsewhere.logOf('home'), /lost/)
  })

  test('a TCP tunnel does not pass at an edge whose public port is blocked', async () => {
    const rule = async (verb: string) =>
      outputOf(await office.run('ip', `rule ${verb} from 127.0.1.1 sport 21008 blackhole`.split(' ')))
    await rule('add')
    const words = 'service register ssh --type ssh --port 7000 --under lab.mysite --through-edge --yes'
    await elsewhere.start('ssh', ...command(...words.split(' '), '--edge-port', '21008', '--data', data))
    await awaitStates('ssh', 'failing passing')
    await awaitLog('ssh', /port 21008 of the edge 127.0.1.1 does not answer/, elsewhere)
    await until('one edge', deadlineMs, async () => `${await ask('A', 'ssh')}` === '127.0.1.2' || undefined)
    await rule('del')
    await awaitStates('ssh', 'passing passing')
    const quiet = words.replace('register ssh', 'register quiet --check none --edge-port 21009')
    const unchecked = await elsewhere.start('quiet', ...command(...quiet.split(' '), '--data', data))
    await awaitStates('quiet', 'unchecked unchecked')
    await until('both edges', deadlineMs, async () => (await ask('A', 'quiet')).length === 2 || undefined)
    unchecked.kill('SIGTERM')
    assert.doesNotMatch(await elsewhere.logOf('db'), /does not answer|lost/)
  })

  test('its machine checks a private address, maintenance outlasts renewals, and others remove entries', async () => {
    const server = await elsewhere.start('nas', process.execPath, [
      '-e',
      greeter.replace('127.0.0.1', printer),
    ])
    const words = `service register nas --type nas --port 7000 --host ${printer} --under own.mysite --allow 192.0.2.1`
    const keeping = await elsewhere.start(
      'keep',
      ...command(...`${words} --keep --lease 10s --data ${data} --yes`.split(' ')),
    )
    const listed = async (): Promise<{ state: string; expiresAt: number } | undefined> => {
      const { stdout } = await office.run(
        ...command('service', 'list', 'own.mysite', '--data', data, '--json'),
      )
      return JSON.parse(stdout)[0]
    }
    const awaitState = (state: string, afterAt = 0) =>
      until(`the state ${state}`, deadlineMs, async () => {
        const entry = await listed()
        return entry?.state === state && entry.expiresAt > afterAt ? entry : undefined
      })
    await awaitState('passing')
    assert.doesNotMatch(
      (await office.run('curl', ['-sS', 'http://127.0.1.2/v1/services/mysite'])).stdout,
      /(\b|_)nas\b/,
    )
    await inxt('service maintenance nas --under own.mysite')
    await awaitState('maintenance', Date.now() + 10_000)
    await inxt('service maintenance nas --under own.mysite --end')
    server.kill('SIGKILL')
    await awaitState('critical')
    keeping.kill('SIGKILL')
    await inxt(`${words} --check tcp`)
    const other = `XDG_CONFIG_HOME=${join(office.folder, 'other machine')}`
    const [env, [, ...rest]] = command(
      ...`service remove nas --under own.mysite --host ${printer} --yes`.split(' '),
    )
    const { code, stderr } = await office.run(env, [other, ...rest, '--data', data])
    assert.equal(code, 0, stderr)
    await until('the entry is gone', deadlineMs, async () => (await listed()) === undefined || undefined)
  })

  test('a service that ends is out of answers', async () => {
    const server = await office.start('api', 'python3', ['-m', 'http.server', '8000', '--bind', '127.0.0.1'])
    await inxt('service register api --type api --port 8000 --check http:/ --under lab.mysite')
    const awaitCount = (count: number): Promise<true> =>
      until(`${count} in answers`, deadlineMs, async () => {
        return (await ask('SRV', 'api._api._tcp')).length === count || undefined
      })
    await awaitCount(1)
    server.kill('SIGKILL')
    await awaitCount(0)
  })

  test('a printer of a local network is found with Avahi from another one', async () => {
    const daemon = await elsewhere.start('avahi', 'sh', ['-c', avahi])
    const beside = (...words: string[]): Promise<Ran> =>
      ran('nsenter', ['-m', '-n', '-t', `${daemon.pid}`, ...words])
    await until(
      'Avahi',
      deadlineMs,
      async () => /startup complete/.test(await elsewhere.logOf('avahi')) || undefined,
    )
    const publish = ['avahi-publish', '-s', 'Büro 2', '_ipp._tcp', '631', 'rp=print']
    await elsewhere.start('printer', 'nsenter', ['-m', '-t', `${daemon.pid}`, ...publish])
    await assert.rejects(inxt('discovery enable lab.mysite'), /everybody would see the local devices/)
    await inxt('discovery enable lab.mysite --allow all')
    const found = await until('the printer', deadlineMs, async () => {
      const { stdout } = await beside('avahi-browse', '-krptd', 'lab.mysite.inxt', '_ipp._tcp')
      return stdout.split('\n').find(line => line.startsWith('='))
    })
    assert.match(
      found,
      /B\\195\\188ro\\0322;_ipp._tcp;lab.mysite.inxt;xn--bro-2-kva.lab.mysite.inxt;10.9.0.2;631;"rp=print"/,
    )
  })
  test('a scanner that python3-zeroconf announces on the same network is found as well', async () => {
    await elsewhere.start('scanner', '/usr/bin/python3', ['-c', scanner])
    await until(
      'the scanner',
      deadlineMs,
      async () =>
        (await ask('SRV', 'Scanner\\0323._http._tcp')).some(line => line.includes(' 8080 ')) || undefined,
    )
  })

  test('lamps register with an edge by SRP, over UDP and TCP', async () => {
    const program = join(projectRoot, 'resolver', 'io', 'testing-srp-device.ts')
    for (const transport of ['udp', 'tcp']) {
      const device = createSrpClient()
      const instance = `${transport}._hap._tcp`
      const records = `${transport} A ${printer}
${transport} KEY ${device.key}
_hap._tcp PTR ${instance}
${instance} SRV 0 0 5540 ${transport}\n`
      const update = device.update({ zone: 'lab.mysite.inxt', records, clears: [transport, instance] })
      const words = [program, '127.0.1.1', '53', transport, Buffer.from(update).toString('base64')]
      // The edge reads its domains every few seconds.
      await until('the registrar', deadlineMs, async () => {
        const { code, stdout, stderr } = await office.run(process.execPath, words)
        assert.equal(code, 0, stderr)
        return stdout === '0' || undefined
      })
      await until('the lamp', deadlineMs, async () => (await ask('SRV', instance)).length === 1 || undefined)
    }
  })

  test('no new request through a tunnel is lost with an edge, and the service leaves with its command', async () => {
    const talk = 'exec 3<>/dev/tcp/db.lab.mysite.inxt/21007; read -t20 a <&3; echo $a'
    const both = `curl -sS -m 20 http://home.lab.mysite.inxt/; ${talk}`
    const request = async (): Promise<void> => {
      const { stdout, stderr } = await office.run('bash', ['-c', both])
      assert.equal(stdout, 'hello from behind a routerhello\n', stderr)
    }
    await request()
    const pid = network.edges[0]!.pid!
    process.kill(pid, 'SIGKILL')
    // Until the process is gone, its port accepts connections.
    await until('its end', deadlineMs, async () => !isAlive(pid) || undefined)
    const failures: unknown[] = []
    await until('the edge is given up', deadlineMs, async () => {
      await request().catch(error => failures.push(error))
      const isLost = /127.0.1.1 is lost/.test(await elsewhere.logOf('home'))
      return (isLost && `${await ask('A', 'home')}` === '127.0.1.2') || undefined
    })
    assert.deepEqual(failures, [])
    await request()
    home.kill('SIGTERM')
    await until('no answer', deadlineMs, async () => (await ask('A', 'home')).length === 0 || undefined)
  })
})
