// nginx and Caddy with the files of the edge, the same origin, and a certificate of the same kind.

import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { createTestCertificate } from '../../base/io/testing-certificate.ts'
import { stopProcess } from '../../test/harness/processes.ts'
import { nginxArgs } from '../http-servers.ts'
import { type ServerCommand, startOn } from '../server-process.ts'
import { type MeasuredNetwork, ports } from './measured-network.ts'

export interface Target {
  readonly address: string
  readonly pid: number
}

interface PeerSetup {
  readonly folder: string
  readonly address: string
  readonly origin: string
  /** A file with the chain and the key. */
  readonly certificate: string
}

export function originOf(network: MeasuredNetwork): string {
  return `${network.addressOf(101)}:5809`
}

/** Starts the origin on core 1 and the peers on core 0. */
export async function startPeers(network: MeasuredNetwork): Promise<Record<'nginx' | 'caddy', Target>> {
  const { folder, stack } = network
  const origin = originOf(network)
  const certificate = join(folder, 'peers.pem')
  const { chain, key } = createTestCertificate('texts.inxt')
  writeFileSync(certificate, chain + key)
  const start = (core: number, command: ServerCommand): number => {
    const child = startOn(core, command)
    stack.defer(async () => void (await stopProcess(child)))
    return child.pid!
  }
  const startPeer = async (host: number, commandOf: (setup: PeerSetup) => ServerCommand): Promise<Target> => {
    const address = network.addressOf(host)
    const pid = start(0, commandOf({ folder, address, origin, certificate }))
    const retries = ['--retry', '30', '--retry-all-errors', '--retry-delay', '1']
    const url = `https://texts.inxt:${ports.https}/`
    await promisify(execFile)('curl', ['-sk', ...retries, '--connect-to', `::${address}:`, url])
    return { address, pid }
  }
  start(1, originServer(folder, origin))
  return { nginx: await startPeer(100, nginx), caddy: await startPeer(102, caddy) }
}

function originServer(folder: string, origin: string): ServerCommand {
  const server = `server { listen ${origin}; root ${folder}/sites/images; location /media/ { expires 1h; }
    location /pages/ { expires 1h; return 200 '${'x'.repeat(900)}'; }
    location /api/ { add_header Cache-Control no-store; return 200 '${'x'.repeat(900)}'; } }`
  return { name: 'origin', command: 'nginx', words: nginxArgs(folder, 'origin', server) }
}

function nginx({ folder, address, origin, certificate }: PeerSetup): ServerCommand {
  const listen = `listen ${address}:${ports.https} ssl http2; listen ${address}:${ports.http}`
  const servers = `ssl_certificate ${certificate}; ssl_certificate_key ${certificate}; ssl_protocols TLSv1.3;
    proxy_cache_path ${folder}/nginx-cache keys_zone=all:10m;
    proxy_http_version 1.1; proxy_set_header Connection ''; proxy_set_header X-Forwarded-For $remote_addr;
    upstream origin { server ${origin}; keepalive 256; keepalive_requests 1000000000; }
    server { ${listen}; server_name ~^shop-\\d*(?<version>\\d)\\.; root ${folder}/sites/version-$version; }
    server { ${listen}; server_name ~^(?<site>images|archive|thumbnails|film|video)\\.; root ${folder}/sites/$site; }
    server { ${listen}; server_name texts.inxt; root ${folder}/sites/texts.br; brotli_static on; }
    server { ${listen}; server_name application.inxt function.inxt;
      location /api/ { proxy_pass http://origin; }
      location /media/ { proxy_pass http://origin; proxy_cache all; } }
    server { ${listen}; server_name shielded.inxt; location / { proxy_pass http://shield; proxy_cache all; } }
    upstream shield { server ${address}:${ports.overlay}; keepalive 256; keepalive_requests 1000000000; }
    proxy_cache_path ${folder}/nginx-shield keys_zone=shield:10m;
    server { listen ${address}:${ports.overlay}; location / { proxy_pass http://origin; proxy_cache shield; } }`
  return { name: 'nginx', command: 'nginx', words: nginxArgs(folder, 'peer', servers) }
}

function caddy({ folder, address, origin, certificate }: PeerSetup): ServerCommand {
  const file = join(folder, 'Caddyfile')
  writeFileSync(
    file,
    `{
  admin off
  auto_https off
  persist_config off
  fallback_sni texts.inxt
  default_bind ${address}
  storage file_system ${folder}/caddy
  servers {
    protocols h1 h2
    strict_sni_host insecure_off
  }
}
(sites) {
  @shop header_regexp shop Host ^shop-\\d*(\\d)\\.
  @proxied host application.inxt function.inxt
  @texts host texts.inxt
  handle @proxied {
    reverse_proxy ${origin} {
      transport http {
        keepalive_idle_conns_per_host 256
      }
    }
  }
  handle @shop {
    root * ${folder}/sites/version-{re.shop.1}
    file_server
  }
  handle @texts {
    root * ${folder}/sites/texts.br
    file_server {
      precompressed br
    }
  }
  handle {
    root * ${folder}/sites/{labels.1}
    file_server
  }
}
https://:${ports.https} {
  tls ${certificate} ${certificate}
  import sites
}
http://:${ports.http} {
  import sites
}
`,
  )
  // Caddy writes its instance id below XDG_DATA_HOME.
  const words = [`XDG_DATA_HOME=${folder}`, 'caddy', 'run', '--adapter', 'caddyfile', '--config', file]
  return { name: 'caddy', command: 'env', words }
}
