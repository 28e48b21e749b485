// Makes an edge send wrong blocks. The audits of the others find them by their hashes, and DNS drops the edge.

import { auditorsMax } from '../../../overlay/reputation/audit-rounds.ts'
import { neutralScore } from '../../../overlay/reputation/combine-reports.ts'
import { candidateIn, type EdgeView, listsInDns, scoreOf } from '../observe.ts'
import { type Experiment, edgesText, type Trial } from './trial.ts'

export const reputation: Experiment = {
  edgesMin: () => 3,
  needs: 'a majority of the other edges must confirm the wrong bytes',
  // Audits ask an edge only for the sites that it stores.
  isSuitable: ({ holdsSite }) => holdsSite,

  async begin(trial) {
    const { name, edge } = trial
    trial.order({ inject: { kind: 'wrong-blocks' } })
    trial.announce(`${name} changes a byte in the blocks that it sends to other edges`, 'warning')
    await trial.expect(
      `no edge has noticed the wrong bytes of ${name}`,
      ({ others }) => {
        const finder = others.find(view => hasProof(view, edge.address))
        return finder && `edge ${finder.number} rejects a block of ${name}: its hash is wrong`
      },
      'warning',
    )
    await Promise.all([
      trial.expect(`too few edges have checked ${name} themselves`, ({ others }) => {
        const finders = others.filter(view => hasProof(view, edge.address))
        const isMajority = 2 * finders.length > Math.min(others.length, auditorsMax)
        return isMajority && `${edgesText(finders)} have each received a wrong block of ${name}`
      }),
      trial.expect(
        `DNS still names ${name}`,
        ({ others }) =>
          others.every(view => isExcluded(view, edge.address) && !listsInDns(view, edge.address)) &&
          `DNS at every other edge drops ${name} for its wrong blocks`,
        'good',
      ),
      // Wrong blocks exclude an edge at once. Its score follows with the next reports.
      trial.expect(`the reputation of ${name} has not fallen`, ({ others }) => {
        const score = scoreOf(others, edge.address) ?? 1
        return score < neutralScore / 2 && `the reputation of ${name} falls below ${neutralScore / 2}`
      }),
    ])
  },

  async undo(trial) {
    const { name, edge } = trial
    trial.announce(`${name} sends the right bytes again`, 'plain')
    await pardon(trial)
    await trial.expect(
      `not all edges name ${name} in DNS; \`inxt why\` gives the reason`,
      ({ own, others }) =>
        [own, ...others].every(view => listsInDns(view, edge.address)) && `DNS names ${name} again`,
      'good',
    )
  },

  // Reports are stored in the P-Grid, and would exclude the edge after a restart too.
  cleanUp: pardon,
}

function hasProof(view: EdgeView, address: string): boolean {
  return candidateIn(view, address)?.reputation.evidence.some(({ kind }) => kind === 'wrong-data') ?? false
}

function isExcluded(view: EdgeView, address: string): boolean {
  return candidateIn(view, address)?.reputation.excluded ?? false
}

function pardon(trial: Trial): Promise<void> {
  const { name, edge, peer } = trial
  const hasForgotten = (view: EdgeView): boolean =>
    view.candidates !== undefined && !hasProof(view, edge.address) && !isExcluded(view, edge.address)
  return trial.expect(`some edges still exclude ${name}`, ({ others }) => {
    // Repeated, because a wrong block may still be on its way.
    for (const other of others) trial.order({ pardon: peer }, other)
    return (
      others.every(hasForgotten) &&
      `the devnet has made the others forget; in a real network, that takes ten minutes`
    )
  })
}
