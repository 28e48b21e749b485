import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { formatInvitation } from '../../registry-contract/built-in/invitation.ts'
import { behindNginx, inFrontOfNginx } from './nginx-scripts.ts'
import { type NginxSetup, parseNginxSetup } from './nginx-sites.ts'

const edge = { httpPort: 4080, tlsPort: 4443, suffix: 'cdn.example.org', hasIpv6: true }

const inFront = (setup: NginxSetup, line = '') =>
  inFrontOfNginx(setup, async () => new Map(), line.split(' '))

function setupWith(site: string, main = '') {
  return parseNginxSetup(`# configuration file /etc/nginx/nginx.conf:
${main}
http { upstream app { server 127.0.0.1:3000; } include /etc/nginx/sites-enabled/*; }
# configuration file /etc/nginx/sites-enabled/ada's:
${site}
# configuration file /etc/nginx/snippets/tls:
listen 443 ssl http2;
`)
}

test('HTTPS hosts stay with nginx, also through snippets and wildcards, but not the suffix', () => {
  const site = `server { include snippets/tls; server_name .Example.org "~^a{2}\\.net$"; } # server_name not.example;
    server { server_name plain.example; location / { return 200 "}"; } }`
  const { text } = behindNginx(setupWith(site), edge)
  const targets = Array.from(
    text.matchAll(/^ {8}(\S+) 127\.0\.0\.1:(\d+);$/gm),
    ([, name, port]) => `${name} ${port}`,
  )
  assert.deepEqual(targets, [
    'example.org 4430',
    '*.example.org 4430',
    '"~^a{2}\\.net$" 4430',
    'cdn.example.org 4443',
    '*.cdn.example.org 4443',
    'default 4443',
  ])
  assert.match(text, /^ {2}\/etc\/nginx\/snippets\/tls$/m)
  execFileSync('sh', ['-n'], { input: text })
})

test('a site that the script would expose or lose stops it', async () => {
  for (const listen of ['10.8.0.1:443 ssl', '127.0.0.1:443 ssl', '[::]:443 ssl ipv6only=off']) {
    const setup = setupWith(`server { listen ${listen}; server_name a.example; }`)
    assert.throws(() => behindNginx(setup, edge), /ada's listens only at/)
  }
  assert.throws(() => behindNginx(setupWith('', 'stream { }'), edge), /has a block `stream`/)
  await assert.rejects(() => inFront(setupWith('server { server_name *.a.example; }')), /has \*\.a\.example/)
  assert.match(
    `${behindNginx(setupWith('server { server_name _; }'), edge).warnings}`,
    /will get no visitors/,
  )
})

test('a listener that the script cannot move stops it', async () => {
  for (const listen of ['"443" ssl', '443\n ssl', '443 ssl; listen 443 quic']) {
    const setup = setupWith(`server { listen ${listen}; server_name a.example; }`)
    assert.throws(() => behindNginx(setup, edge), /ada's needs its `listen` for port 443/)
  }
  await assert.rejects(() => inFront(setupWith('server { server_name a.example; }')), /`listen` for port 80/)
  assert.throws(() => behindNginx(setupWith('server { listen 443 proxy_protocol; }'), edge), /PROXY protocol/)
  await assert.rejects(() => inFront(setupWith('server { listen 127.0.0.81:80; }')), /behind an edge already/)
})

test('access rules that would stop working stop the script', async () => {
  const siteWith = (text: string) => setupWith(`server { listen 80; server_name a.example; ${text} }`)
  for (const rule of ['allow 127.0.0.1', 'auth_request /check', 'ssl_verify_client on'])
    await assert.rejects(() => inFront(siteWith(`location /admin { ${rule}; }`)), /would bypass/)
  await assert.rejects(() => inFront(siteWith('real_ip_header CF-Connecting-IP;')), /`real_ip_header`/)
  assert.throws(() => behindNginx(setupWith('set_real_ip_from ::1; server { }'), edge), /`set_real_ip_from`/)
  await assert.rejects(() => inFront(siteWith('server_name b.c.example b-c.example;')), /site b-c-example/)
  await inFront(siteWith('location /.well-known { allow all; } location ~ /\\.ht { deny all; }'))
  behindNginx(siteWith('allow 127.0.0.1;'), edge)
})

const withGnuTools = { skip: process.platform !== 'linux' && 'the script needs GNU tools' }

/** Returns a folder of nginx. `programs` replace those that would touch this machine. */
function serverWith(t: TestContext, programs: Record<string, string> = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'nginx-script-'))
  t.after(() => rmSync(folder, { recursive: true }))
  for (const name of ['sites', 'bin']) mkdirSync(join(folder, name))
  const all = {
    nginx: '',
    systemctl: '',
    inxt: '',
    curl: '',
    ss: 'echo LISTEN 0 9 192.0.2.1:80',
    ...programs,
  }
  for (const [name, text] of Object.entries(all))
    writeFileSync(join(folder, 'bin', name), `#!/bin/sh\n${text}\n`, { mode: 0o755 })
  const read = (name: string): string => readFileSync(join(folder, name), 'utf8')
  const write = (name: string, text: string): void => writeFileSync(join(folder, name), text)
  const list = (name: string): string[] => readdirSync(join(folder, name)).sort()
  write('nginx.conf', 'http { include sites/*; }\n')
  function setup(): NginxSetup {
    const names = ['nginx.conf', ...list('sites').map(name => `sites/${name}`)]
    return parseNginxSetup(
      names.map(name => `# configuration file ${folder}/${name}:\n${read(name)}\n`).join(''),
    )
  }
  function run(input: string, ...words: string[]) {
    const env = { PATH: `${folder}/bin:/usr/bin:/bin` }
    return spawnSync('sh', ['-s', ...words], { input, cwd: folder, env, encoding: 'utf8' })
  }
  return { read, write, list, setup, run }
}

test('an interrupted set-up gives nginx its earlier files', withGnuTools, async t => {
  const server = serverWith(t)
  const site = (listen: string): string =>
    `server {\r\n${listen}\r\nlisten 80.1.2.3:8080;\r\nserver_name a.example;\r\n}\r\n`
  const before = site('listen 80; listen [::]:80 ipv6only=on;')
  server.write('sites/a', before)
  const { text } = await inFront(server.setup())
  const { stdout, status } = server.run(text, 'sh', '-c', 'cat sites/a; kill -HUP $PPID')
  assert.ok(stdout.endsWith(site('listen 127.0.0.81:80; ')), stdout)
  assert.equal(status, 1)
  assert.equal(server.read('sites/a'), before)
  assert.deepEqual(server.list('sites'), ['a'])
  assert.deepEqual(server.list('.'), ['bin', 'nginx.conf', 'sites'])
})

test('in front, a site that answers differently afterwards undoes the set-up', withGnuTools, async t => {
  for (const answer of [200, 502]) {
    const server = serverWith(t, {
      curl: `case $* in *::192.0.2.1:*) echo ${answer} ;; *) echo 200 ;; esac`,
      // Each look at the clock takes an hour.
      date: 'echo >>bin/hours; echo $(($(wc -l <bin/hours) * 3600))',
    })
    const before = 'server { listen 80; server_name a.example; }'
    server.write('sites/a', before)
    const { text } = await inFront(server.setup())
    const { status, stderr } = server.run(text, 'true')
    assert.equal(status, answer === 200 ? 0 : 1, stderr)
    assert.equal(server.read('sites/a') === before, answer !== 200)
    if (answer === 200)
      assert.match(server.run(text, 'false').stderr, /^nginx was changed for an edge already.\n$/)
  }
})

test('the way back restores the sites of all runs, but no deleted or untouched ones', withGnuTools, t => {
  const server = serverWith(t)
  const site = (name: string): string => `server { listen 443 ssl; server_name ${name}.example; }`
  const main = server.read('nginx.conf')
  server.write('sites/plain', 'server { listen 80; }')
  for (const name of ['first', 'gone', 'later one']) {
    server.write(`sites/${name}`, site(name))
    assert.equal(server.run(behindNginx(server.setup(), edge).text).status, 0)
    assert.match(server.read(`sites/${name}`), /:4430/)
  }
  server.write('sites/plain', 'edited')
  const { status, stderr } = server.run('rm sites/gone; sh without-inxt.sh')
  assert.equal(status, 0, stderr)
  assert.deepEqual(server.list('sites'), ['first', 'later one', 'plain'])
  for (const name of ['first', 'later one']) assert.equal(server.read(`sites/${name}`), site(name))
  assert.equal(server.read('sites/plain'), 'edited')
  assert.equal(server.read('nginx.conf'), main)
  assert.match(server.list('.').join(' '), /^bin nginx.conf sites with-inxt-\w+\.tar$/)
})

test('in front, each public host is forwarded with its scheme, and internal ones are not', async () => {
  const { text } = await inFront(
    setupWith(`server { listen 443 ssl; server_name a.example www.a.example; }
      server { listen 80; server_name a.example b.example '$(reboot).example'; }
      server { listen 127.0.0.1:80; server_name status.example; }
      server { listen 8080; server_name admin.example; }`),
  )
  assert.deepEqual(text.match(/^inxt .*/gm), [
    'inxt edge in-front-of nginx -- "$@" >/dev/null || exit 1',
    'inxt proxy a-example https://127.0.0.81 --tls-name a.example --check none --data /var/lib/inxt --yes >/dev/null',
    'inxt domain claim a.example a-example --data /var/lib/inxt --yes >/dev/null',
    'inxt proxy b-example http://127.0.0.81 --check none --data /var/lib/inxt --yes >/dev/null',
    'inxt domain claim b.example b-example --data /var/lib/inxt --yes >/dev/null',
  ])
  execFileSync('sh', ['-n'], { input: text })
})

test('in front, a set-up that cannot succeed is refused', async () => {
  const secure = setupWith('server { listen 443 ssl; server_name a.example; }')
  const plain = setupWith('server { listen 80; server_name a.example; }')
  const create = 'inxt network create --domain cdn.example.org'
  const edges = [{ peerKey: `0x${'11'.repeat(32)}`, address: '192.0.2.1', httpPort: 80 }]
  const invitation = { role: 'edge', chainId: 1, secret: new Uint8Array(16), edges, contact: '' } as const
  const joining = (authority: string): string =>
    `inxt edge join --as two ${formatInvitation({ ...invitation, authority })}`
  const withoutHttps = [
    '--authority local',
    '--authority=none',
    '--set certificates.authority=local',
    '--set http.tlsPort=0',
  ]
  for (const line of [...withoutHttps.map(option => `${create} ${option}`), joining('local')]) {
    await assert.rejects(inFront(secure, line), /no certificates/, line)
    await inFront(plain, line)
  }
  for (const option of ['--foreground', '--no-start', '--behind nginx', '--data /srv/inxt'])
    await assert.rejects(inFront(plain, `${create} ${option}`), /needs the edge as a service/, option)
  for (const line of [
    `${create} --as local --data /var/lib/inxt/`,
    joining(''),
    `${joining('local')} --set certificates.authority=https://ca.example/`,
  ])
    await inFront(secure, line)
})

test('in front, nginx is not restarted after a refusal', withGnuTools, async t => {
  const server = serverWith(t, { inxt: 'exit 1', systemctl: 'echo restarted' })
  server.write('sites/a', 'server { listen 80; server_name a.example; }')
  const { status, stdout } = server.run((await inFront(server.setup())).text, 'true')
  assert.deepEqual([status, stdout], [1, ''])
})
