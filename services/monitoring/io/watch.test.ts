import assert from 'node:assert/strict'
import { tmpdir } from 'node:os'
import { test } from 'node:test'
import { eventually } from '../../../base/io/eventually.ts'
import { Problems } from '../../health/problems.ts'
import { Watch } from './watch.ts'

test('a relayed route is a warning that names both ends, unless it was relayed only for a moment', async () => {
  using stack = new DisposableStack()
  const log = { info() {}, warn() {}, error() {} } as never
  const problems = new Problems(log)
  const edges = [1, 3].map(number => ({ peer: `edge${number}`, address: `192.0.2.${number}` }))
  const looks = [['edge1', 'edge3'], ['edge1']]
  const routes = { broken: () => new Map(looks.shift()?.map(peer => [peer, 'relay'])) }
  const settings = { 'edge.address': '192.0.2.2' }
  const context = { stack, log, settings, folder: tmpdir(), limits: { findings: () => [] } }
  const network = { overlay: { channel: { routes } }, registered: () => edges, readyEdges: () => edges }
  new Watch(context as never, { network, problems, signatures: () => [] } as never).start(() => [])
  await eventually('the route is reported', () => problems.has('route'))
  const { what, isFailing } = problems.list().find(({ kind }) => kind === 'route')!
  assert.match(what, /^the route between 192\.0\.2\.1 and 192\.0\.2\.2 is broken: /)
  assert.equal(isFailing, false)
  await eventually('the warning has ended', () => !problems.has('route'))
})
