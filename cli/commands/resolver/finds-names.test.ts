import assert from 'node:assert/strict'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { parseListenAddress } from '../../../base/io/listen-address.ts'
import { silentLog } from '../../../base/io/log.ts'
import { LocalResolver } from '../../../local-resolver/io/local-resolver.ts'
import { createPageHandler } from '../../../local-resolver/page/handler.ts'
import { rcodes } from '../../../resolver/wire/codes.ts'
import { flagBits } from '../../../resolver/wire/header.ts'
import { findsNames } from './finds-names.ts'

for (const rules of [[], ['example.com']])
  for (const rcode of ['NOERROR', 'REFUSED'] as const)
    test(`the forwarder's ${rcode} decides, with the rules [${rules}]`, async () => {
      await using forwarder = createSocket('udp4', (packet, { port, address }) => {
        // Like dnsmasq without a server of its own, it refuses questions about the root.
        const code = packet[12] === 0 ? rcodes.REFUSED : rcodes[rcode]
        packet.writeUInt16BE(flagBits.QR | flagBits.RD | flagBits.RA | code, 2)
        forwarder.send(packet, port, address)
      })
      await once(forwarder.bind(0, '127.0.0.1'), 'listening')
      await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-finds-names-'))
      const configurationFile = join(folder.path, 'resolver.yaml')
      const forward = `127.0.0.1:${forwarder.address().port}`
      await writeFile(configurationFile, JSON.stringify({ forward, rules }))
      await using resolver = await LocalResolver.start({
        given: { listen: ['127.0.0.1:0'], page: '127.0.0.1:0', router: 'never' },
        configurationFile,
        roots: ['127.0.0.1'],
        serverPort: 9,
        anchors: [],
        network: undefined,
        gateway: undefined,
        folder: folder.path,
        cacheFile: undefined,
        pageOf: one => createPageHandler(one, async () => undefined),
        secretFolder: folder.path,
        system: {
          signature: async () => '',
          read: async () => ({ isConnected: true, servers: [], domains: [] }),
        },
        log: silentLog,
      })
      const { addresses, page } = resolver.listeners
      const found = await findsNames(
        parseListenAddress('listen', addresses[0]!, 53),
        parseListenAddress('page', new URL(page!).host, 5380),
      )
      assert.equal(found, rcode === 'NOERROR')
    })
