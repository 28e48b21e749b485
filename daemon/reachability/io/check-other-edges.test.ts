import assert from 'node:assert/strict'
import { test } from 'node:test'
import { silentLog } from '../../../base/io/log.ts'
import type { PeerId } from '../../../overlay/peer-id.ts'
import { Problems } from '../../../services/health/problems.ts'
import { setProblems } from './check-other-edges.ts'

type Args = Parameters<typeof setProblems>

test('the problem of a failing path names its edge, because the history is read on other machines', () => {
  const [self, other] = ['self', 'other'] as PeerId[]
  const network = { overlay: { peer: self }, liveEdges: () => [{ peer: self }, { peer: other }] }
  const verdicts = new Map([[self, { failing: [], sites: ['shop'] }]])
  const problems = new Problems(silentLog)
  setProblems(
    { network, problems } as unknown as Args[0],
    '192.0.2.1',
    verdicts as unknown as Args[2],
    () => '/',
  )
  assert.match(
    problems.list()[0]!.what,
    /^the path \/ of shop fails at 192\.0\.2\.1, unlike at other edges: /,
  )
})
