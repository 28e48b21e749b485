// The resolver of a household, installed as docs/resolver/installation.md says on an empty Debian 13 with
// systemd-resolved. The network namespace of the test is the router, a laptop and an unauthenticated client.

import assert from 'node:assert/strict'
import { mkdtemp, readFile, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { dig, digShort } from '../e2e/tools.ts'
import { projectRoot, ran, type Started, startProcess, until } from '../harness/processes.ts'
import { bootContainer } from '../installation/container-guest.ts'
import { runInSystem } from '../installation/empty-system.ts'
import { createServerSystem, type Guest, gateway, ip } from '../installation/guest.ts'
import { next, version } from '../installation/releases.ts'
import { commandsIn } from '../manual/commands-in.ts'
import { enterPrivateNetwork } from '../private-network.ts'
import { removeFolder } from '../remove-folder.ts'

enterPrivateNetwork()

const folder = await mkdtemp(join(tmpdir(), 'inxt-household-'))
const manual = 'resolver/installation.md'
const install = (await commandsIn(manual, 'For a household'))[0]!
const [router, server, laptop] = ['192.168.1.1', '192.168.1.2', '192.168.1.50']
/** The router's answer for every name. */
const outside = '93.184.1.1'
const state = '/var/lib/inxt-resolver'
const configuration = `${state}/inxt/resolver.yaml`
const unit = '/etc/systemd/system/inxt-resolver.service'
let guest: Guest
let upstream: Started
let untouched: string
let password: string

const mainPid = (): Promise<string> => guest.run('systemctl show --value -p MainPID inxt-resolver')
const fromLaptop = async (name: string): Promise<string> =>
  (await digShort(server, 53, '-b', laptop, name)).join()
const onServer = async (name: string): Promise<string> =>
  (await guest.run(`getent ahostsv4 ${name}`)).split(' ')[0]!
const systemFiles = (): Promise<string> =>
  guest.run(
    'find /etc/systemd /etc/resolv.conf -printf "%p %y %m %l\\n" | sort; ls -d /etc/inxt* /var/lib/*.json 2>&1 || :',
  )

async function follow(section: string): Promise<string> {
  let output = ''
  for (const line of await commandsIn(manual, section)) output += await guest.run(line)
  return output
}

async function refuses(command: string, message: RegExp): Promise<string> {
  const { code, stdout, stderr } = await guest.attempt(command)
  assert.match(stdout + stderr, message)
  assert.notEqual(code, 0)
  return stdout
}

async function blocks(name: string): Promise<void> {
  await until(`${name} is blocked`, 120_000, async () => (await fromLaptop(name)) === '0.0.0.0' || undefined)
}

/** Returns the status and the body. */
async function visit(url: string, ...words: string[]): Promise<[status: string, body: string]> {
  const { stdout } = await ran('curl', ['-sSk', '--noproxy', '*', '-w', '%{http_code}', ...words, url])
  return [stdout.slice(-3), stdout.slice(0, -3)]
}

async function signsIn(origin: string, ...words: string[]): Promise<void> {
  assert.equal((await visit(`${origin}/queries`, ...words))[0], '401')
  const body = JSON.stringify({ password })
  const [status, text] = await visit(`${origin}/sign-in`, ...words, '-H', `Origin: ${origin}`, '-d', body)
  assert.equal(status, '200', text)
  const authorization = `Authorization: Bearer ${JSON.parse(text).token}`
  assert.equal((await visit(`${origin}/queries`, ...words, '-H', authorization))[0], '200')
}

before(async () => {
  const system = join(folder, 'system')
  await createServerSystem(system)
  const later = 'systemd-resolved dnsmasq-base nginx bubblewrap redis-tools'
  await runInSystem(system, `apt-get install --download-only ${later}`)
  const page = await readFile(join(projectRoot, 'docs', manual), 'utf8')
  await writeFile(join(system, 'srv/nginx.conf'), /^```nginx\n(.*?)^```/ms.exec(page)![1]!)
  guest = await bootContainer(system)
  await ip(`address add ${router}/24 dev br0; address add ${laptop}/24 dev br0`)
  await ip(`-n guest address flush dev eth0 scope global; -n guest address add ${server}/24 dev eth0`)
  await ip(`-n guest route replace default via ${router}`)
  const options = [
    '--conf-file=',
    '--no-resolv',
    '--no-hosts',
    '--bind-interfaces',
    `--address=/#/${outside}`,
  ]
  upstream = startProcess(['dnsmasq', '--no-daemon', ...options, `--listen-address=${router}`])
  await guest.run(`apt-get install systemd-resolved ./inxt_${version}_amd64.deb
    echo DNS=${router} >>/etc/systemd/resolved.conf
    systemctl restart systemd-resolved`)
  untouched = await systemFiles()
})

after(async () => {
  await guest?.[Symbol.asyncDispose]()
  await upstream?.stop()
  await removeFolder(folder)
})

test('the package starts nothing, and a program at port 53 is named', async () => {
  assert.equal(await guest.run('systemctl list-units --no-legend --all "inxt*"'), '')
  const command = '/usr/sbin/dnsmasq -k -z -a 127.0.0.1'
  await guest.run(`apt-get install dnsmasq-base; systemd-run -u dnsmasq ${command}`)
  await until('dnsmasq listens', 60_000, () => guest.run('ss -lnpu | grep dnsmasq'))
  await refuses(install, /port 53 is in use by dnsmasq.*`sudo systemctl disable --now dnsmasq`/s)
  await guest.run(`systemctl stop dnsmasq; test ! -e ${state}`)
  assert.equal(await systemFiles(), untouched)
})

test('without the Internet, the machine keeps its DNS, and the command fails', async () => {
  assert.match(await refuses(install, /cannot look up names/), /shown only now/)
  assert.equal(await onServer('first.example'), outside)
  const output = await follow('Removal')
  await guest.run(/to delete them: (.*)/.exec(output)![1]!)
  assert.equal(await systemFiles(), untouched)
})

test('a service that does not start is removed again', async () => {
  await guest.run(`mkdir -p ~/.config/inxt/lists; cd ~/.config/inxt
    printf 'forward: ${router}\\nnegativeTrustAnchor: .\\nblock: lists/old.txt\\n' >resolver.yaml`)
  await refuses(install, /does not start.*old\.txt: there is no such file/s)
  await guest.run(`test ! -e ${configuration}`)
  assert.equal(await systemFiles(), untouched)
  assert.equal(await onServer('second.example'), outside)
})

test('it takes the settings of root over, and serves only the home network', async () => {
  await guest.run('echo listed.example >~/.config/inxt/lists/old.txt')
  const output = await guest.run(`umask 077; ${install}`)
  assert.match(output, /http:\/\/192\.168\.1\.2:5380\/.*Enter 192\.168\.1\.2 as/s)
  password = /password +(\S+)/.exec(output)![1]!
  await blocks('listed.example')
  assert.equal(await fromLaptop('third.example'), outside)
  assert.doesNotMatch((await dig(server, 53, '-b', gateway, 'third.example')).stdout, /status: NOERROR/)
  assert.equal(await onServer('listed.example'), '0.0.0.0')
  assert.equal(await onServer('third.example'), outside)
  await signsIn(`http://${server}:5380`, '--interface', laptop)
})

test('it follows addresses that come later', async () => {
  await ip('address add 2001:db8:1::50/64 dev br0 nodad; -n guest address add 2001:db8:1::2/64 dev eth0')
  await until('the new address answers', 60_000, async () =>
    (await digShort('2001:db8:1::2', 53, 'third.example')).find(address => address === outside),
  )
})

test('commands of root reach the service, and a restart gives it a file that root has replaced', async () => {
  assert.match(await follow('The settings'), /old\.txt/)
  await blocks('ads.example')
  await guest.run(`cp ${configuration} copy; mv copy ${configuration}; chown 0:0 ${state}/inxt
    systemctl restart inxt-resolver`)
  await blocks('ads.example')
  await guest.run('sudo inxt resolver block more.example')
  await blocks('more.example')
})

test('the page works under the name of the machine, and behind nginx with TLS', async () => {
  const local = `${await guest.run('uname -n')}.local:5380`
  await signsIn(`http://${local}`, '--resolve', `${local}:${server}`)
  const files = '-out /etc/ssl/dns.example.org.pem -keyout /etc/ssl/dns.example.org.key'
  await guest.run(`apt-get install nginx; openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=dns ${files}
    cp nginx.conf /etc/nginx/conf.d/dns.conf; systemctl restart nginx`)
  const proxy = ['--resolve', `dns.example.org:443:${server}`]
  assert.match((await visit('https://dns.example.org/', ...proxy)).join(), /^403.*pageNames: \[dns\.example/)
  await guest.run(`echo 'pageNames: [dns.example.org]' >>${configuration}`)
  await until('the page opens', 60_000, async () =>
    (await visit('https://dns.example.org/', ...proxy)).find(part => part.includes('INXT resolver')),
  )
  await signsIn('https://dns.example.org', ...proxy)
  await guest.run('systemctl disable --now nginx')
})

test('a second run leaves a healthy service alone, and repairs a damaged one', async () => {
  const [pid, settings] = [await mainPid(), await guest.run(`cat ${configuration}`)]
  assert.match(await guest.run(install), /password +unchanged/)
  assert.equal(await mainPid(), pid)
  await guest.run(`systemctl stop inxt-resolver; rm ${unit} /etc/systemd/resolved.conf.d/inxt.conf
    systemctl daemon-reload; chmod -R 0 ${state}/inxt; ${install}`)
  assert.equal(await fromLaptop('more.example'), '0.0.0.0')
  assert.equal(await guest.run(`cat ${configuration}`), settings)
})

test('a service with a dynamic user, as in release 0.6.0, obeys commands and moves over with its data', async () => {
  await guest.run(`sed -i 's/^User=.*/DynamicUser=yes/; /DirectoryMode/d' ${unit}
    systemctl daemon-reload; systemctl restart inxt-resolver; test -L ${state}`)
  await blocks('more.example')
  await guest.run('sudo inxt resolver block moved.example')
  assert.match(await guest.run(`rm ${state}; ${install}`), /password +unchanged/)
  await blocks('moved.example')
  const folders = `${state} /var/cache/inxt-resolver`
  assert.equal(await guest.run(`find ${folders} ! -user inxt-dns; stat -c %a ${folders}`), '700\n700')
})

test('it runs from a closed home folder, and follows a Node.js that has moved', async () => {
  const prefix = '~ada/.nvm/lib'
  await guest.run(
    `useradd -m ada; chmod 700 ~ada; mkdir -p ${prefix}; cp -al /opt/inxt/package/node* ${prefix}`,
  )
  let node = `${prefix}/node/bin/node`
  for (const moved of ['~ada/.nvm/node', '/usr/local/bin/node']) {
    await guest.run(`mv ${node} ${moved}`)
    node = moved
    await guest.run(`${node} ${prefix}/node_modules/inxt/cli/inxt.mjs resolver install --household`)
    assert.equal(await guest.run(`readlink /proc/${await mainPid()}/exe`), await guest.run(`echo ${node}`))
    await blocks('more.example')
  }
})

test('an upgrade of the package restarts it, and it returns after a reboot', async () => {
  assert.match(await guest.run(`apt-get install ./inxt_${next}_amd64.deb`), /The resolver was restarted/)
  assert.ok((await guest.run(`readlink /proc/${await mainPid()}/exe`)).includes(`/release-${next}-`))
  await guest.reboot()
  await blocks('more.example')
  assert.equal(await onServer('fourth.example'), outside)
  await signsIn(`http://${server}:5380`)
})

test('removal restores the system, also with the package', async () => {
  assert.match(await follow('Removal'), /kept: the settings/)
  assert.equal(await systemFiles(), untouched)
  assert.equal(await onServer('more.example'), outside)
  await guest.run('sudo inxt resolver install --service')
  await blocks('more.example')
  await guest.run('echo "# edited" >>/etc/systemd/resolved.conf.d/inxt.conf; apt-get purge inxt')
  assert.equal(await systemFiles(), untouched)
  assert.equal(await onServer('fifth.example'), outside)
})
