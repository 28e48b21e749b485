// Moves an edge far away. The others measure it, the coordinates follow, and DNS prefers the edges that are near.

import { type EdgeView, farMs, isFar, prefersNearer, roundTripTo } from '../observe.ts'
import type { Experiment, Trial } from './trial.ts'

export const coordinates: Experiment = {
  edgesMin: () => 3,
  needs: 'DNS needs a near edge and a far one to choose from',

  async begin(trial) {
    const { name, edge } = trial
    trial.order({ inject: { kind: 'delay', delayMs: farMs, port: edge.overlayPort } })
    trial.announce(`${name} moves far away: its gossip takes ${farMs} ms longer`, 'warning')
    await expectRoundTrip(trial, 'measured', rttMs => rttMs >= farMs)
    await Promise.all([
      expectRoundTrip(trial, 'predicted', isFar),
      trial.expect(
        `DNS still prefers ${name} as much as the near edges`,
        ({ others }) =>
          others.every(view => isPassedOver(view, edge.address)) &&
          `DNS at every other edge prefers the near edges to ${name}`,
        'good',
      ),
    ])
  },

  async undo(trial) {
    const { name, edge } = trial
    trial.announce(`${name} moves back`, 'plain')
    await expectRoundTrip(trial, 'measured', rttMs => rttMs < farMs / 4)
    await Promise.all([
      expectRoundTrip(trial, 'predicted', rttMs => !isFar(rttMs)),
      trial.expect(
        `DNS still prefers other edges to ${name}`,
        ({ others }) =>
          others.some(({ named }) => named?.[0] === edge.address) &&
          `DNS returns ${name} first again, in its turn`,
        'good',
      ),
    ])
  },
}

function expectRoundTrip(
  trial: Trial,
  kind: 'measured' | 'predicted',
  isWanted: (rttMs: number) => boolean,
): Promise<void> {
  const { name, edge } = trial
  const subject = kind === 'measured' ? 'the other edges measure' : 'their coordinates predict'
  return trial.expect(`${subject} no change of the round trip to ${name}`, ({ others }) => {
    const rttMs = roundTripTo(others, edge.address, kind)
    return (
      rttMs !== undefined && isWanted(rttMs) && `${subject} a round trip of ${Math.ceil(rttMs)} ms to ${name}`
    )
  })
}

function isPassedOver(view: EdgeView, address: string): boolean {
  return prefersNearer(view, address) && view.named !== undefined && view.named[0] !== address
}
