// Asks the router of the machine where it runs to forward the ports of an edge, as an edge does at its start. It prints
// the log; the mappings end with the process.

import { createLog } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import { openPortMapping } from '../../daemon/io/port-mapping.ts'

const [address = '', listen = ''] = process.argv.slice(2)
const values = { 'edge.mapPorts': 'on', 'edge.address': address, 'edge.listen': listen, 'http.port': 80 }
await using stack = new AsyncDisposableStack()
await openPortMapping({
  settings: settingsFrom([{ source: 'this test', values }]),
  folder: '',
  log: createLog({ name: 'home' }),
  meter: createMeter(),
  stack,
  onReload() {},
})
