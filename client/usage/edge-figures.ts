// Collects the figures that each edge has counted by itself, for the statistics of sites and of domains.
//
// Nobody can check them. Impossible figures are left out, and their edge is named, like one that does not answer.

import { Fault, isFault } from '../../base/fault.ts'
import type { EdgeEndpoint } from '../../base/io/edge-client.ts'

export interface MissingEdge {
  readonly address: string
  readonly why: string
}

export interface EdgeFigures<Figures> {
  readonly answers: readonly { readonly address: string; readonly figures: Figures }[]
  readonly missingEdges: readonly MissingEdge[]
  /** Set if no edge gave figures, and one of them failed. */
  readonly fault: Fault | undefined
}

export async function collectFigures<Figures>(
  edges: readonly EdgeEndpoint[],
  ask: (edge: EdgeEndpoint) => Promise<Figures>,
  isPlausible: (figures: Figures) => boolean,
): Promise<EdgeFigures<Figures>> {
  const results = await Promise.all(
    edges.map(async edge => {
      const { address } = edge
      try {
        const figures = await ask(edge)
        return isPlausible(figures) ? { address, figures } : { address, why: 'it reports impossible figures' }
      } catch (error) {
        if (!isFault(error)) throw error
        return { address, why: error.message, fault: error }
      }
    }),
  )
  const answers = results.flatMap(({ address, figures }) =>
    figures === undefined ? [] : { address, figures },
  )
  return {
    answers,
    missingEdges: results.flatMap(({ address, why }) => (why === undefined ? [] : { address, why })),
    fault: answers.length > 0 ? undefined : results.find(({ fault }) => fault !== undefined)?.fault,
  }
}

/** Fault input/invalid. `subject` is the name under which the user gave the number. */
export function requireDays(days: number, daysMax: number, subject = 'days'): void {
  if (!Number.isInteger(days) || days < 1 || days > daysMax)
    throw new Fault('input/invalid', `${subject} must be from 1 to ${daysMax}, not ${days}`)
}
