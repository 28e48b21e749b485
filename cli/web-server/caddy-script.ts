// The shell script that puts an edge behind Caddy. Caddy cannot pass TLS on, so it gets the certificates of the edge.

import { behind } from '../../config/web-server.ts'
import { type EdgeBehind, type Script, writing } from './script.ts'

export function behindCaddy({ httpPort, tlsPort }: EdgeBehind): Script {
  const proxy = `    reverse_proxy ${behind.address}:${httpPort} {
        header_up -Via
        transport http {
            local_address ${behind.source}
            compression off
            keepalive 10s
        }
    }`
  const secure = `
https:// {
    tls {
        get_certificate http http://${behind.address}:${behind.sidePort}/
    }
${proxy}
}`
  return {
    text: `# Makes Caddy 2.9 or later pass every host that is not its own to the edge. Run it with \`sudo sh FILE\`.
set -e
cd /etc/caddy
${writing('inxt.caddy', `http:// {\n${proxy}\n}${tlsPort === 0 ? '' : secure}`)}
chmod 644 inxt.caddy

cp -p Caddyfile Caddyfile.before-inxt
grep -qxF 'import inxt.caddy' Caddyfile || printf '\\nimport inxt.caddy\\n' >>Caddyfile
systemctl reload-or-restart caddy && exit
cp -p Caddyfile.before-inxt Caddyfile
echo 'Caddy refused the configuration, and has its earlier Caddyfile again. See \`journalctl -u caddy\`.' >&2
exit 1`,
    warnings: [],
  }
}
