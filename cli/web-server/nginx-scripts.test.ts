import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { behindNginx, inFrontOfNginx } from './nginx-scripts.ts'
import { parseNginxSetup } from './nginx-sites.ts'

const edge = { httpPort: 4080, tlsPort: 4443, suffix: 'cdn.example.org', hasIpv6: true }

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

test('a site that the script would expose or lose stops it', () => {
  for (const listen of ['10.8.0.1:443 ssl', '127.0.0.1:443 ssl', '[::]:443 ssl ipv6only=off']) {
    const setup = setupWith(`server { listen ${listen}; server_name a.example; }`)
    assert.throws(() => behindNginx(setup, edge), /ada's listens only at/)
  }
  assert.throws(() => behindNginx(setupWith('', 'stream { }'), edge), /has a block `stream`/)
  assert.throws(() => inFrontOfNginx(setupWith('server { server_name *.a.example; }')), /has \*\.a\.example/)
  assert.match(
    `${behindNginx(setupWith('server { server_name _; }'), edge).warnings}`,
    /will get no visitors/,
  )
})

test('a listener that the script cannot move stops it', () => {
  for (const listen of ['"443" ssl', '443\n ssl', '443 ssl; listen 443 quic']) {
    const setup = setupWith(`server { listen ${listen}; server_name a.example; }`)
    assert.throws(() => behindNginx(setup, edge), /ada's needs its `listen` for port 443/)
  }
  assert.throws(() => inFrontOfNginx(setupWith('server { server_name a.example; }')), /`listen` for port 80/)
  assert.throws(() => behindNginx(setupWith('server { listen 443 proxy_protocol; }'), edge), /PROXY protocol/)
  assert.throws(() => inFrontOfNginx(setupWith('server { listen 127.0.0.81:80; }')), /behind an edge already/)
})

test('access rules that would stop working stop the script', () => {
  const siteWith = (text: string) => setupWith(`server { listen 80; server_name a.example; ${text} }`)
  for (const rule of ['allow 127.0.0.1', 'auth_request /check', 'ssl_verify_client on'])
    assert.throws(() => inFrontOfNginx(siteWith(`location /admin { ${rule}; }`)), /would bypass/)
  assert.throws(() => inFrontOfNginx(siteWith('real_ip_header CF-Connecting-IP;')), /`real_ip_header`/)
  assert.throws(() => behindNginx(setupWith('set_real_ip_from ::1; server { }'), edge), /`set_real_ip_from`/)
  assert.throws(() => inFrontOfNginx(siteWith('server_name b.c.example b-c.example;')), /site b-c-example/)
  inFrontOfNginx(siteWith('location /.well-known { allow all; } location ~ /\\.ht { deny all; }'))
  behindNginx(siteWith('allow 127.0.0.1;'), edge)
})

test('an interrupted set-up gives nginx its earlier files', {
  skip: process.platform !== 'linux' && 'the script needs GNU tools',
}, t => {
  const folder = mkdtempSync(join(tmpdir(), 'nginx-script-'))
  t.after(() => rmSync(folder, { recursive: true }))
  const [mainFile, siteFile] = [join(folder, 'nginx.conf'), join(folder, 'sites/a')]
  const main = 'http { include sites/*; }\n'
  const site = (listen: string): string =>
    `server {\r\n${listen}\r\nlisten 80.1.2.3:8080;\r\nserver_name a.example;\r\n}\r\n`
  const before = site('listen 80; listen [::]:80 ipv6only=on;')
  for (const name of ['sites', 'bin']) mkdirSync(join(folder, name))
  for (const name of ['nginx', 'systemctl'])
    writeFileSync(join(folder, 'bin', name), '#!/bin/sh\n', { mode: 0o755 })
  writeFileSync(mainFile, main)
  writeFileSync(siteFile, before)
  const dump = `# configuration file ${mainFile}:\n${main}# configuration file ${siteFile}:\n${before}`
  const { text } = inFrontOfNginx(parseNginxSetup(dump))
  const { stdout, status } = spawnSync('sh', ['-s', 'sh', '-c', 'cat sites/a; kill -HUP $PPID'], {
    input: text,
    cwd: folder,
    env: { PATH: `${folder}/bin:/usr/bin:/bin` },
    encoding: 'utf8',
  })
  assert.ok(stdout.endsWith(site('listen 127.0.0.81:80; ')), stdout)
  assert.equal(status, 1)
  assert.equal(readFileSync(siteFile, 'utf8'), before)
  assert.deepEqual(readdirSync(join(folder, 'sites')), ['a'])
  assert.deepEqual(readdirSync(folder).sort(), ['bin', 'nginx.conf', 'sites'])
})

test('in front, each public host is forwarded with its scheme, and internal ones are not', () => {
  const { text } = inFrontOfNginx(
    setupWith(`server { listen 443 ssl; server_name a.example www.a.example; }
      server { listen 80; server_name a.example b.example '$(reboot).example'; }
      server { listen 127.0.0.1:80; server_name status.example; }
      server { listen 8080; server_name admin.example; }`),
  )
  assert.deepEqual(text.match(/^inxt .*/gm), [
    'inxt proxy a-example https://127.0.0.81 --tls-name a.example --check none --data /var/lib/inxt --yes',
    'inxt domain claim a.example a-example --data /var/lib/inxt --yes',
    'inxt proxy b-example http://127.0.0.81 --check none --data /var/lib/inxt --yes',
    'inxt domain claim b.example b-example --data /var/lib/inxt --yes',
  ])
  execFileSync('sh', ['-n'], { input: text })
})
