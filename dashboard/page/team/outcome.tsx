// What a change of rights has left behind.

import type { ComponentChildren } from 'preact'
import { Warnings } from '../controls/states.tsx'

interface Change {
  readonly unconfirmedEdges?: readonly string[]
}

export const textIf = (names: readonly string[], text: (list: string) => string): string[] =>
  names.length === 0 ? [] : [text(names.join(', '))]

export const lateEdgeTexts = ({ unconfirmedEdges = [] }: Change): string[] =>
  textIf(
    unconfirmedEdges,
    list => `${list} did not confirm the change. The former rights may apply there until it arrives.`,
  )

export const liveVersionText = (site: string): string =>
  `This key published the live version of ${site}, which can still read the secrets. If you distrust the ` +
  'key, publish a version that you trust before you replace them.'

/** Returns the text alone if there is nothing to warn of, so that the dialog closes. */
export function outcomeOf(text: string, change: Change, warnings: readonly string[] = []): ComponentChildren {
  const texts = [...lateEdgeTexts(change), ...warnings]
  if (texts.length === 0) return text
  return (
    <>
      <p>{text}</p>
      <Warnings texts={texts} />
    </>
  )
}
