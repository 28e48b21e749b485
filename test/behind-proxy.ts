// `npm run test:long -- behind-proxy`: docs/operating/tutorial.md from a laptop that reaches only Squid, which allows
// only port 443. A capture on every machine must show none of the team's private texts. It needs root, squid and
// tcpdump.

import assert from 'node:assert/strict'
import { chmod, copyFile, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { openOutsideWorld } from './bed/outside-world.ts'
import { bootServer, installPackage, type Server } from './bed/servers.ts'
import { openTestbed } from './bed/testbed.ts'
import { temporaryFolder } from './harness/place.ts'
import { until } from './harness/processes.ts'
import { commandsIn } from './manual/commands-in.ts'
import { enterPrivateNetwork } from './private-network.ts'

enterPrivateNetwork()
await using stack = new AsyncDisposableStack()
const folder = await temporaryFolder('proxy', stack)
const bed = await openTestbed([0, 1, 2, 3].map((i, _, all) => all.map(k => (i === k ? 0 : 5))))
stack.defer(() => bed.close())
const [prefix, world] = await Promise.all([installPackage(folder), openOutsideWorld(bed, 3, folder)])
await copyFile(world.authorityFile, join(prefix, 'pebble.crt'))
await chmod(join(prefix, 'pebble.crt'), 0o644)
await writeFile(join(prefix, 'issuer.pem'), world.issuer)
const boot = (machine: number, ...variables: string[]) =>
  bootServer(bed, machine, prefix, world.resolver, { variables })
const machines = await Promise.all([
  boot(1),
  boot(2),
  boot(3),
  boot(4, `HTTPS_PROXY=http://${bed.address(3)}:3128`, 'CURL_CA_BUNDLE=/usr/local/issuer.pem'),
])
const [first, second, proxy, laptop] = machines

const guide = (section: string): Promise<string[]> => commandsIn('operating/tutorial.md', section)
const privateTexts = new Set(['confidential'])

/** Returns the output, whose invitations and tokens count as private. */
async function run(server: Server, line: string): Promise<string> {
  console.log(`${Math.round(performance.now() / 1000)} s: ${line.replace(/\s+/g, ' ').slice(0, 70)}`)
  const { code, stdout, stderr } = await server.run(line)
  assert.equal(code, 0, stdout + stderr)
  for (const token of (stdout + stderr).match(/inxtk?1_[\w-]+/g) ?? []) privateTexts.add(token)
  return stdout + stderr
}

function prints(server: Server, line: string, expected: RegExp): Promise<boolean> {
  return until(line, 120_000, async () => {
    const { stdout, stderr } = await server.run(line)
    assert.match(stdout + stderr, expected)
    return true
  })
}

for (const machine of machines) {
  await run(
    machine,
    'tcpdump -Z root -i any -B 16384 -U -w - >/run/capture 2>capture.log & echo $! >capture.pid',
  )
  await prints(machine, 'cat capture.log', /listening/)
}
const squid = [
  'http_port 3128',
  'acl tls port 443',
  'http_access allow CONNECT tls',
  'http_access deny all',
  'access_log none',
  'cache_log /dev/null',
  'pinger_enable off',
  'negative_dns_ttl 1 second',
  'visible_hostname proxy',
]
await run(
  proxy,
  `echo '${squid.join('\n')}' >/run/squid.conf; squid -N -d 1 -f /run/squid.conf >squid.log 2>&1 &`,
)
await prints(proxy, 'cat squid.log', /Accepting HTTP/)
const wall = `oif lo accept; ip daddr ${proxy.address} tcp dport 3128 accept;`
await run(
  laptop,
  `nft 'table inet wall { chain out { type filter hook output priority 0; policy drop; ${wall} }; }'`,
)

const bedOptions = `--set domains.roots=${world.root} --set certificates.trustFile=/usr/local/pebble.crt`
const founded = await run(
  first,
  `${await guide('Create the network')} ${bedOptions} --authority ${world.directoryUrl}`,
)
const [forEdges, , forAdministrator] = founded.match(/inxt1_\S+/g)!
const joined = await run(
  second,
  `${await guide('Add servers')} ${bedOptions}`.replace('INVITATION', forEdges),
)

// The suffix is not delegated yet, and no edge has a certificate.
const [enter, publish, read] = await guide('Publish')
await run(laptop, enter!.replace('INVITATION', forAdministrator!))
await run(laptop, `mkdir site; echo one >site/index.html; ${publish}`)
await world.setRecords(new Set((founded + joined).match(/\S+ 86400 IN .*/g)))
await prints(laptop, read!, /^one$/m)

const [invite, members, revoke] = await guide('Invite')
await run(laptop, revoke!.replace('ID', /revoke (\w+)/.exec(await run(laptop, invite!))![1]!))
const invitation = /inxt1_\S+/.exec(await run(laptop, invite!))![0]
await run(laptop, `XDG_CONFIG_HOME=colleague inxt network join ${invitation} --as confidential-ben`)
assert.match(await run(laptop, members!), /confidential-ben/)

const token = /inxtk1_[\w-]+/.exec(await run(laptop, `${await guide('Add a build server')}`))![0]
const worker = 'export default { fetch: async (_, env) => new Response("confidential" + env.WORD) }'
await run(
  laptop,
  `mkdir site/functions; echo '{}' >site/_functions.json; echo '${worker}' >site/functions/state.js`,
)
await run(laptop, `XDG_CONFIG_HOME=builder INXT_KEY=${token} ${publish} --yes --message confidential-message`)
await run(laptop, 'printf confidential-secret | inxt secret set WORD mysite --yes')
await run(laptop, 'printf confidential-value | inxt kv put k mysite')
assert.match(await run(laptop, 'inxt kv get k mysite'), /confidential-value/)

await run(laptop, 'mkdir draft; echo "<title>confidential-draft</title>" >draft/index.html')
const preview = await run(laptop, 'inxt publish draft mysite --preview --json')
assert.match(preview, /confidential-draft/)
privateTexts.add(/\?[\w-]+=([\w.-]{16,})/.exec(preview)![1]!)

const [claim, show] = await guide('Connect a domain')
await run(laptop, `${claim} --roots ${world.root}`)
assert.match(await run(laptop, `${show} --roots ${world.root}`), /has no name servers at its parent/)
await run(laptop, 'inxt domain dns add example.com note TXT confidential-record')

await run(
  laptop,
  `node -e 'http.createServer((_, out) => out.end("tunnelled")).listen(8000, "127.0.0.1")' >/dev/null 2>&1 &`,
)
await run(
  laptop,
  'inxt service register demo --type http --port 8000 --under mysite --through-edge >tunnel.log 2>&1 &',
)
await prints(proxy, 'curl -skL -m 5 http://demo.mysite.cdn.example.org/', /tunnelled/)

const { stdout: status } = await laptop.run(`inxt status --roots ${world.root}`)
assert.match(status, /this machine cannot reach any name server\b.*Changes can be made/s)
await run(laptop, `${await guide('Remove')}`.replace('ada@laptop', 'confidential-ben'))
const direct = await laptop.run(`NO_PROXY=${first.address},${second.address} ${members}`)
assert.match(direct.stderr, /no edge|answer/i)

for (const machine of machines) {
  await run(machine, 'kill $(cat capture.pid)')
  await prints(machine, 'cat capture.log', /^0 packets dropped by kernel/m)
  const capture = await readFile(`${machine.root}/run/capture`)
  assert.ok(capture.includes('mysite.cdn.example.org'), 'the capture lacks even public texts')
  for (const text of privateTexts)
    for (const spelling of spellingsOf(text)) {
      const at = capture.indexOf(spelling)
      assert.equal(at, -1, `${machine.address}: ${capture.subarray(Math.max(0, at - 400), at + 100)}`)
    }
  console.log(`${machine.address}: ${capture.length} bytes show none of ${privateTexts.size} private texts`)
}

/** The chain carries texts in hexadecimal digits, and records in base64 at any of three offsets. */
function spellingsOf(text: string): string[] {
  const inBase64 = [0, 1, 2].map(start => Buffer.from(text.slice(start)).toString('base64url').slice(0, -1))
  return [text, Buffer.from(text).toString('hex'), ...inBase64]
}
