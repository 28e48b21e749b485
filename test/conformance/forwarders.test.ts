// Forwarders against unbound, whose DNS over HTTPS needs HTTP/2, and nginx, which sends GOAWAY after some requests.

import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { getCACertificates, setDefaultCACertificates } from 'node:tls'
import { createTestCertificate } from '../../base/io/testing-certificate.ts'
import { openForwarder } from '../../local-resolver/recursive/io/forwarders.ts'
import { types } from '../../resolver/wire/codes.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { freePorts, temporaryFolder } from '../harness/place.ts'
import { startProcess, until } from '../harness/processes.ts'
import { searchPath, toolsMissing } from '../tools.ts'

const skip = toolsMissing('unbound', 'nginx', 'openssl')

test('unbound and nginx answer bursts of queries over each transport', { skip }, async () => {
  await using stack = new AsyncDisposableStack()
  const folder = await temporaryFolder('forwarders', stack)
  const write = async (name: string, text: string): Promise<string> => {
    await writeFile(join(folder, name), text)
    return join(folder, name)
  }
  const { chain, key } = createTestCertificate('dns.example')
  setDefaultCACertificates([...getCACertificates(), chain])
  const [chainFile, keyFile] = [await write('chain.pem', chain), await write('key.pem', key)]
  const [plain, tls, https, http2, http1] = await freePorts(5)
  const unbound = await write(
    'unbound.conf',
    `server:
  interface: 127.0.0.1@${plain}
  interface: 127.0.0.1@${tls}
  interface: 127.0.0.1@${https}
  tls-port: ${tls}
  https-port: ${https}
  tls-service-pem: "${chainFile}"
  tls-service-key: "${keyFile}"
  username: ""
  chroot: ""
  pidfile: ""
  use-syslog: no
  module-config: "iterator"
  local-zone: "." static
  local-zone: "shop.example." redirect
  local-data: "shop.example. A 192.0.2.80"
`,
  )
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
    kind => `${kind}_temp_path ${folder};`,
  )
  const nginx = await write(
    'nginx.conf',
    `daemon off; master_process off; pid ${folder}/nginx.pid; error_log stderr; events {}
http { access_log off; ${temporary.join(' ')}
  server { listen 127.0.0.1:${http2} ssl http2; listen 127.0.0.1:${http1} ssl; keepalive_requests 30;
    ssl_certificate ${chainFile}; ssl_certificate_key ${keyFile};
    location / { grpc_pass grpcs://127.0.0.1:${https}; } } }
`,
  )
  const env = { PATH: searchPath }
  stack.use(startProcess(['unbound', '-d', '-c', unbound], { env }))
  stack.use(startProcess(['nginx', '-e', 'stderr', '-c', nginx], { env }))
  const lines = [
    `127.0.0.1#${plain}`,
    `tcp://127.0.0.1:${plain}`,
    `tls://127.0.0.1@${tls}#dns.example`,
    ...[https, http2, http1].map(port => `https://127.0.0.1:${port}/dns-query#dns.example`),
  ]
  for (const line of lines) {
    const forwarder = openForwarder(line)
    stack.defer(() => forwarder.close())
    const ask = async (i: number): Promise<number | string> => {
      const reply = await forwarder.ask(parseName(`n${i}.shop.example`), types.A, 60_000)
      return typeof reply === 'string' ? reply : reply.answers.length
    }
    await until(line, 60_000, async () => (await ask(0)) === 1 || undefined)
    for (let round = 0; round < 5; round++) {
      const answers = await Promise.all(Array.from({ length: 20 }, (_, i) => ask(i)))
      assert.deepEqual(new Set(answers), new Set([1]), line)
    }
  }
})
