// `npm run sim -- growth [--sizes 250,1000] [--names 100000] [--seconds 60] [--seed 1] [--json]`
//
// Prints how the cost of an edge grows with the network: gossip with lost and late frames, and the assignment
// of roots when one edge leaves. The exit code is 1 if a healthy member is declared dead.

import { realClock } from '../../base/io/clock.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import { coordinatesTuning, membershipTuning } from '../../overlay/protocol-options.ts'
import { simulateAssignment } from '../growth/assignment.ts'
import { simulateMembership } from '../growth/membership.ts'
import { measuredRtts } from './latency.ts'
import { flag, networkSizes, readOptions, whole } from './options.ts'
import { printConclusion, printJson, rowUnder } from './output.ts'

export const usage =
  'npm run sim -- growth [--sizes 250,1000] [--names 100000] [--seconds 60] [--seed 1] [--json]'

const heads = ['edges', 'frames/s', 'bytes/s', 'suspected', 'lost', 'assigned roots', 'ms per change']

export function run(args: readonly string[]): void {
  const { sizes, names, seconds, seed, json } = readOptions(args, {
    sizes: networkSizes,
    names: whole(100_000, 1),
    seconds: whole(60, 1),
    seed: whole(1, 1),
    json: flag,
  })
  const settings = settingsFrom([])
  const options = { membership: membershipTuning(settings), coordinates: coordinatesTuning(settings) }
  const { name, rttMs } = measuredRtts()
  const title = `Per edge, with 1 % lost and 2 % late frames; round trips: ${name}; ${names} names`
  if (!json) console.log(`${title}\n${rowUnder(heads)}`)
  const rows = sizes.map(size => {
    const gossip = simulateMembership({ ...options, size, seconds, seed, rttMs })
    const { assigned, changeMs } = simulateAssignment(
      size,
      names,
      settings['content.replicas'],
      realClock.now,
    )
    if (gossip.lost > 0) process.exitCode = 1
    const { bytesPerS, framesPerS, lost, suspected } = gossip
    const rates = [framesPerS.toFixed(2), bytesPerS.toFixed(0)]
    if (json) printJson({ edges: size, names, ...gossip, assigned, changeMs })
    else console.log(rowUnder(heads, [size, ...rates, suspected, lost, assigned, changeMs.toFixed(0)]))
    return { size, bytesPerS, lost }
  })
  if (json) return
  const costs = rows.map(
    ({ size, bytesPerS }) => `${bytesPerS.toFixed(0)} bytes a second among ${size} edges`,
  )
  const lost = rows.reduce((sum, row) => sum + row.lost, 0)
  printConclusion(`Gossip costs each edge ${costs.join(', ')}. It declared ${lost} healthy edges dead.`)
}
