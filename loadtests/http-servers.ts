// The web servers that `npm run load -- http` compares, each configured to serve one folder from one process or core.
//
// Varnish is a cache, so it gets the files from nginx. It speaks no TLS. `cachingServers` are all caches of one origin.

import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createTestCertificate } from '../base/io/testing-certificate.ts'
import { inxtPath } from '../test/harness/processes.ts'
import type { ServerCommand } from './server-process.ts'

export interface HttpServer extends ServerCommand {
  readonly port: number
  /** Undefined if the server has no TLS. */
  readonly tlsPort?: number
}

/** `site` is the served folder, `folder` another one for configurations. */
export function httpServers(folder: string, site: string, address: string): HttpServer[] {
  const { chain, key } = createTestCertificate(address)
  const chainFile = join(folder, 'chain.pem')
  const keyFile = join(folder, 'key.pem')
  writeFileSync(chainFile, chain)
  writeFileSync(keyFile, key)
  const nginx = nginxArgs(
    folder,
    'files',
    `ssl_certificate ${chainFile}; ssl_certificate_key ${keyFile};
  server { listen ${address}:5801; listen ${address}:5802 ssl http2; root ${site}; }`,
  )
  const caddyFile = join(folder, 'Caddyfile')
  writeFileSync(
    caddyFile,
    `{
  admin off
  auto_https off
}
http://${address}:5803 {
  root * ${site}
  file_server
}
https://${address}:5804 {
  tls ${chainFile} ${keyFile}
  root * ${site}
  file_server
}
`,
  )
  const ours = ['--http', `${address}:5807`, '--https', `${address}:5808`]
  return [
    {
      name: 'inxt',
      port: 5807,
      tlsPort: 5808,
      command: process.execPath,
      words: [
        inxtPath,
        'serve',
        'files',
        site,
        ...ours,
        '--tls-cert',
        chainFile,
        '--tls-key',
        keyFile,
        '--set',
        'http.connectionsPerClientMax=20000',
        '--set',
        'http.connectionsMax=20000',
      ],
    },
    { name: 'nginx', port: 5801, tlsPort: 5802, command: 'nginx', words: nginx },
    { name: 'caddy', port: 5803, tlsPort: 5804, command: 'caddy', words: ['run', '--config', caddyFile] },
    varnish(folder, address, 5801),
  ]
}

/** The web server behind `cachingServers`. */
export function originServer(folder: string, site: string, address: string): HttpServer {
  const words = nginxArgs(folder, 'origin', `server { listen ${address}:5809; root ${site}; expires 1h; }`)
  return { name: 'origin', port: 5809, command: 'nginx', words }
}

export function cachingServers(folder: string, address: string): HttpServer[] {
  const origin = `http://${address}:5809`
  const nginx = nginxArgs(
    folder,
    'cache',
    `proxy_cache_path ${folder}/nginx-cache keys_zone=all:10m max_size=4g; proxy_max_temp_file_size 2048m;
  server { listen ${address}:5801; location / { proxy_pass ${origin}; proxy_cache all; } }`,
  )
  return [
    {
      name: 'inxt',
      port: 5807,
      command: process.execPath,
      words: [inxtPath, 'serve', 'proxy', origin, '--http', `${address}:5807`],
    },
    { name: 'nginx', port: 5801, command: 'nginx', words: nginx },
    varnish(folder, address, 5809),
  ]
}

function varnish(folder: string, address: string, originPort: number): HttpServer {
  const place = ['-F', '-n', join(folder, 'varnish'), '-a', `${address}:5805`]
  const words = [...place, '-b', `${address}:${originPort}`, '-s', 'malloc,2G', '-t', '3600']
  return { name: 'varnish', port: 5805, command: 'varnishd', words }
}

export function nginxArgs(folder: string, name: string, servers: string): string[] {
  const file = join(folder, `nginx-${name}.conf`)
  writeFileSync(
    file,
    `daemon off; master_process off; pid ${folder}/nginx-${name}.pid; error_log stderr crit;
include /etc/nginx/modules-enabled/*brotli-static.conf;
events { worker_connections 20000; }
http { access_log off; keepalive_requests 1000000000; keepalive_timeout 600; default_type application/octet-stream;
  sendfile on; tcp_nopush on; open_file_cache max=10000;
  ${servers} }`,
  )
  return ['-e', 'stderr', '-c', file]
}

/** Whether nginx can send precompressed Brotli files. It only checks a configuration for that. */
export function hasNginxBrotli(): boolean {
  const folder = mkdtempSync(join(tmpdir(), 'inxt-nginx-'))
  try {
    const words = ['-t', ...nginxArgs(folder, 'check', 'brotli_static on;')]
    const { error, stderr } = spawnSync('nginx', words, { encoding: 'utf8' })
    return error === undefined && !stderr.includes('brotli')
  } finally {
    rmSync(folder, { recursive: true })
  }
}
