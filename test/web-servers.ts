// `npm run test:long -- web-servers`: docs/operating/web-servers.md word for word. Three servers with two sites each
// become one network: behind nginx, behind Caddy, and in front of nginx. `--front-first` reverses their order.

import assert from 'node:assert/strict'
import { chmod, copyFile, mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { openOutsideWorld } from './bed/outside-world.ts'
import { bootServer, installPackage, type Server } from './bed/servers.ts'
import { openTestbed } from './bed/testbed.ts'
import { temporaryFolder } from './harness/place.ts'
import { outputOf, ran, until } from './harness/processes.ts'
import { commandsIn } from './manual/commands-in.ts'
import { enterPrivateNetwork } from './private-network.ts'
import { searchPath } from './tools.ts'

/** Runs the commands of Debian's units for the web servers, and leaves the others to the test bed. */
const systemctl = `#!/bin/sh
case $* in
'reload-or-restart nginx') nginx -s reload ;;
'restart nginx') nginx -s stop; while test -e /run/nginx.pid; do sleep 0.1; done; nginx ;;
'reload caddy' | 'reload-or-restart caddy') caddy reload --config /etc/caddy/Caddyfile --force ;;
*) exec /usr/local/bin/systemctl "$@" ;;
esac
`

enterPrivateNetwork()
await using stack = new AsyncDisposableStack()
const folder = await temporaryFolder('web-servers', stack)
const bed = await openTestbed([0, 1, 2, 3].map((i, _, all) => all.map(k => (i === k ? 0 : 2))))
stack.defer(() => bed.close())
const [prefix, world] = await Promise.all([installPackage(folder), openOutsideWorld(bed, 4, folder)])
await copyFile(world.authorityFile, join(prefix, 'pebble.crt'))
await chmod(join(prefix, 'pebble.crt'), 0o644)
await writeFile(join(prefix, 'issuer.pem'), world.issuer)
await mkdir(join(prefix, 'sbin'))
await writeFile(join(prefix, 'sbin/systemctl'), systemctl, { mode: 0o755 })
const caddyPath = outputOf(await ran('env', [`PATH=${searchPath}`, 'sh', '-c', 'command -v caddy'])).trim()
await copyFile(caddyPath, join(prefix, 'sbin/caddy'))
const variables = [
  'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
  'CURL_CA_BUNDLE=/usr/local/issuer.pem',
  'NODE_EXTRA_CA_CERTS=/usr/local/issuer.pem',
  'REQUESTS_CA_BUNDLE=/usr/local/pebble.crt',
]
const boot = (machine: number) => bootServer(bed, machine, prefix, world.resolver, { variables })
const [behindNginx, behindCaddy, inFront, laptop] = await Promise.all([boot(1), boot(2), boot(3), boot(4)])
const ways = [
  { server: behindNginx, name: 'one', section: 'Behind nginx' },
  { server: behindCaddy, name: 'two', section: 'Behind Caddy' },
  { server: inFront, name: 'three', section: 'In front of nginx' },
]
if (process.argv.includes('--front-first')) ways.reverse()
type Way = (typeof ways)[number]

const guide = (section: string): Promise<string[]> => commandsIn('operating/web-servers.md', section)
const records = new Set(
  ways.flatMap(({ server, name }) =>
    ['shop', 'www.shop', 'plain', 'later'].map(host => `${host}.${name} 1 A ${server.address}`),
  ),
)

async function run(server: Server, line: string): Promise<string> {
  console.log(`${Math.round(performance.now() / 1000)} s: ${line.replace(/\s+/g, ' ').slice(0, 90)}`)
  const { code, stdout, stderr } = await server.run(line)
  assert.equal(code, 0, stdout + stderr)
  return stdout + stderr
}

function prints(server: Server, line: string, expected: string): Promise<boolean> {
  return until(line, 90_000, async () => {
    const { stdout, stderr } = await server.run(line)
    assert.equal(stdout.trim(), expected, stdout + stderr)
    return true
  })
}

const curl = 'curl -sS -m 20'
const spoofing = "-H 'X-Forwarded-For: 192.0.2.9' -H 'X-Real-IP: 192.0.2.9'"
const redirectOf = `${curl} -o /dev/null -w '%{redirect_url}'`
const statusOf = `${curl} -o /dev/null -w '%{http_code}'`
const certbot = `--server ${world.directoryUrl} --non-interactive --agree-tos --register-unsafely-without-email`

async function startNginx({ server, name }: Way): Promise<void> {
  await run(
    server,
    'mount -t tmpfs tmpfs /var/tmp; mkdir -p /var/lib/nginx /var/log/nginx /var/lib/www/folder',
  )
  const hosts = {
    shop: `shop.${name}.example.org www.shop.${name}.example.org`,
    plain: `plain.${name}.example.org`,
  }
  for (const [site, names] of Object.entries(hosts)) {
    const text = `server {
  listen 80;
  listen [::]:80;
  server_name ${names};
  root /var/lib/www;
  location = / { return 200 "$host $remote_addr"; }
}`
    await run(
      server,
      `cd /etc/nginx; echo '${text}' >sites-available/${site}; ln -s ../sites-available/${site} sites-enabled`,
    )
  }
  await run(server, `nginx && certbot --nginx --redirect -d ${hosts.shop.replace(' ', ',')} ${certbot}`)
}

const caddySite = (address: string): string => `${address} {\n\trespond "{host} {remote_host}"\n}\n`

async function startCaddy({ server, name }: Way): Promise<void> {
  const options = `{\n\tacme_ca ${world.directoryUrl}\n\tacme_ca_root /usr/local/pebble.crt\n}\n`
  const sites = [`shop.${name}.example.org, www.shop.${name}.example.org`, `http://plain.${name}.example.org`]
  await run(
    server,
    `mkdir -p /etc/caddy; echo '${options}${sites.map(caddySite).join('')}' >/etc/caddy/Caddyfile`,
  )
  await run(server, 'id caddy || useradd --system caddy; install -d -o caddy /var/lib/caddy')
  const asCaddy = 'setpriv --reuid caddy --regid caddy --clear-groups'
  const rights = '--inh-caps +net_bind_service --ambient-caps +net_bind_service'
  await run(
    server,
    `HOME=/var/lib/caddy ${asCaddy} ${rights} caddy run --config /etc/caddy/Caddyfile >caddy.log 2>&1 &`,
  )
}

async function checkOldSites({ server, name }: Way): Promise<void> {
  const [shop, plain] = [`shop.${name}.example.org`, `plain.${name}.example.org`]
  for (const url of [`https://${shop}`, `https://www.${shop}`, `http://${plain}`])
    await prints(laptop, `${curl} ${spoofing} ${url}/`, `${new URL(url).host} ${laptop.address}`)
  await prints(laptop, `${redirectOf} http://${shop}/a`, `https://${shop}/a`)
  if (server !== behindCaddy)
    await prints(laptop, `${redirectOf} https://${shop}/folder`, `https://${shop}/folder/`)
}

await world.setRecords(records)
const create = 'inxt network create --domain cdn.example.org'
const bedOptions = `--set domains.roots=${world.root} --set certificates.trustFile=/usr/local/pebble.crt`
let invitations: string[] = []
for (const way of ways) {
  const { server, section } = way
  const program = server === behindCaddy ? 'caddy' : 'nginx'
  await (program === 'caddy' ? startCaddy(way) : startNginx(way))
  await checkOldSites(way)
  const [forEdges] = invitations
  const command = forEdges ? `inxt edge join ${forEdges}` : `${create} --authority ${world.directoryUrl}`
  const setUp = `${command} ${bedOptions}`

  const files = `find /etc/${program} -type f | sort | xargs cat | sha256sum; ls -d /etc/inxt /var/lib/inxt 2>&1; true`
  const before = await run(server, files)
  const refused = await server.run(setUp)
  assert.match(
    refused.stderr,
    new RegExp(`port 80 of \\S+ is in use by ${program}.*--behind ${program}.*in front`, 's'),
  )
  if (server !== inFront)
    assert.match(
      (await server.run(`${setUp} --behind ${program}`)).stderr,
      /does not pass \S+ at port 80 on to the edge/,
    )
  if (server === inFront) {
    const failed = await server.run('inxt edge in-front-of nginx >failing.sh && sh failing.sh false')
    assert.match(failed.stderr, /nginx has its earlier files again/)
    await checkOldSites(way)
  }
  assert.equal(await run(server, files), before)

  let output = ''
  for (const line of await guide(section))
    if (!line.includes('apt install')) output = await run(server, line.replace(create, setUp))
  console.log(output.replaceAll(/inxt1_\S+/g, 'INVITATION'))
  assert.doesNotMatch(output, /4080|4443/)
  if (forEdges === undefined) invitations = output.match(/inxt1_\S+/g)!
  for (const record of output.match(/\S+ 86400 IN .*/g) ?? []) records.add(record)
  await world.setRecords(records)
  await checkOldSites(way)
}

await run(laptop, `inxt network join ${invitations[2]} --as ada`)
const rules = JSON.stringify({ httpsOnly: true, access: [{ path: '/closed', deny: laptop.address }] })
await run(laptop, `mkdir site; echo new >site/index.html; echo '${rules}' >site/_proxy.json`)
await run(laptop, 'mkdir open; echo new >open/index.html; head -c 5000000 /dev/urandom >open/large')
await run(laptop, `echo '${rules.replace('true', 'false')}' >open/_proxy.json`)
assert.doesNotMatch(await run(laptop, 'inxt publish site mysite --yes'), /4080|4443/)
assert.doesNotMatch(
  await run(laptop, `dig +short @${ways[0]!.server.address} mysite.cdn.example.org HTTPS`),
  /port=|^$/,
)

const host = 'mysite.cdn.example.org'
for (const { server, name } of ways) {
  const at = `--connect-to ::${server.address}:`
  await prints(laptop, `${curl} ${at} https://${host}/`, 'new')
  assert.match(await run(laptop, `${curl} -v ${at} https://${host}/`), /\*\.cdn\.example\.org/)
  await prints(laptop, `${redirectOf} ${at} http://${host}/a`, `https://${host}/a`)
  await prints(laptop, `${statusOf} ${at} ${spoofing} https://${host}/closed`, '403')
  await prints(
    server,
    `${statusOf} ${at} -H 'X-Forwarded-For: ${laptop.address}' https://${host}/closed`,
    '404',
  )
  await prints(laptop, `${statusOf} ${at} https://cdn.example.org/`, '200')

  // Only the owner of the data folder sees the details, whatever address a request seems to have.
  const fieldsOf = async (from: Server, url: string) =>
    Object.keys(JSON.parse(await run(from, `${curl} ${url}`)))
  const url = `http://${server.address}/inxt/status`
  const shown = await fieldsOf(laptop, url)
  assert.deepEqual(await fieldsOf(server, `--interface 127.0.0.1 ${url}`), shown)

  // The laptop reaches nothing but port 443 of this server.
  const wall = `oif lo accept; ip daddr ${server.address} tcp dport 443 accept; meta l4proto tcp reject with tcp reset;`
  await run(laptop, `nft 'table inet wall { chain out { type filter hook output priority 0; ${wall} }; }'`)
  assert.match(await run(laptop, 'inxt network members'), /ada/)
  await run(laptop, `inxt network invite publisher && nft delete table inet wall`)

  // A later domain leads only to this server, so the authority validates through it.
  const domain = `added-${name}.example.org`
  await world.setRecords(records.add(`${domain}. 1 A ${server.address}`))
  if (server === ways[0]!.server) await run(laptop, 'inxt publish open open --yes')
  await run(laptop, `inxt domain claim ${domain} open --yes --roots ${world.root}`)
  await prints(laptop, `${curl} https://${domain}/`, 'new')
  await prints(laptop, `${curl} https://${domain}/large | cmp - open/large && echo same`, 'same')
  await prints(laptop, `${statusOf} ${spoofing} http://${domain}/closed`, '403')
  if (server !== behindCaddy)
    await run(server, `certbot renew --dry-run --no-random-sleep-on-renew ${certbot}`)
}

for (const user of ['nobody', 'inxt', 'root']) {
  const asking = `setpriv --reuid ${user} ${statusOf} 'http://127.0.0.1:4430/?server_name=${host}'`
  await prints(behindCaddy, asking, '403')
}

await run(
  behindCaddy,
  `echo '${caddySite('later.two.example.org')}' >>/etc/caddy/Caddyfile; systemctl reload caddy`,
)
await prints(laptop, `${curl} https://later.two.example.org/`, `later.two.example.org ${laptop.address}`)
assert.match(await run(behindCaddy, 'cat caddy.log'), /obtained successfully.*later\.two/)

await laptop.run(`${curl} --connect-to ::${behindCaddy.address}: https://stranger.example/`)
assert.doesNotMatch(await run(behindCaddy, 'grep tls.obtain caddy.log'), /stranger|cdn\.example/)

const later = 'later.one.example.org'
await run(behindNginx, `certbot certonly --nginx -d ${later} ${certbot}`)
const live = `/etc/letsencrypt/live/${later}`
const laterSite = `server { listen 443 ssl; server_name ${later}; return 200 "later $remote_addr";
  ssl_certificate ${live}/fullchain.pem; ssl_certificate_key ${live}/privkey.pem; }`
await run(behindNginx, `echo '${laterSite}' >/etc/nginx/sites-enabled/later`)
for (const line of await guide('Add a site to nginx')) await run(behindNginx, line)
await prints(laptop, `${curl} https://${later}/`, `later ${laptop.address}`)

// A shield alone would pass on only the requests that fill a cache.
for (const { server } of ways)
  for (const url of ['https://shop.three.example.org/', 'http://plain.three.example.org/']) {
    const posting = `${curl} ${spoofing} -d text --connect-to ::${server.address}: ${url}`
    await prints(laptop, posting, `${new URL(url).host} ${laptop.address}`)
  }

for (const way of ways) {
  await checkOldSites(way)
  const report = await run(way.server, 'inxt doctor')
  console.log(report)
  assert.doesNotMatch(report, /4080|4443/)
}
await prints(
  laptop,
  `dig +short ${host} | sort | xargs`,
  ways
    .map(({ server }) => server.address)
    .sort()
    .join(' '),
)
console.log('All old and new sites answer.')
