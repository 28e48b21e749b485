import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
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
