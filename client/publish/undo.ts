// The command that undoes a change of a site. It names both versions, so it means the same whenever it is run.

import { Fault, withoutFault } from '../../base/fault.ts'
import { printableText } from '../../base/text/printable-text.ts'
import { followedSource } from '../../content/ipfs/content-path.ts'
import { versionId } from '../../edge/sites/version-hosts.ts'
import { readRights } from '../access/rights.ts'
import type { Ask, ConsentQuestion } from '../operations/question.ts'
import { lastPublication } from '../team/live-publisher.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { cidOf, followsPins, followsText, type OwnedName } from './point-name.ts'

export interface UndoOptions {
  /** ID or CID of the version that should be live now, or `none`. Replacing another one needs the consent of `ask`. */
  readonly ifLive?: string | undefined
}

export const noVersion = 'none'

/** Takes the contenthashes before and after a change. Returns undefined if no command undoes it. */
export function undoArgsOf(label: string, before: string, after: string): string[] | undefined {
  if (before === after || followsPins(before)) return undefined
  const [source, earlier, later] = [followedSource(before), cidOf(before), cidOf(after)]
  const condition = ['--if-live', later === undefined ? noVersion : versionId(later)]
  if (source !== undefined) return ['follow', label, source, ...condition]
  if (earlier !== undefined) return ['rollback', label, versionId(earlier), ...condition]
  return later === undefined ? undefined : ['unpublish', label, ...condition]
}

/** Asks before the contenthash `next` replaces another version than that of `ifLive`. Fault input/declined. */
export async function confirmLaterVersion(
  { ifLive, ask }: UndoOptions & { readonly ask?: Ask<ConsentQuestion> | undefined },
  chain: OpenChain,
  { label, contenthash }: Pick<OwnedName, 'label' | 'contenthash'>,
  next: string,
): Promise<void> {
  if (ifLive === undefined || contenthash === next) return
  const live = cidOf(contenthash)
  if (contenthash === '0x' ? ifLive === noVersion : live && [live, versionId(live)].includes(ifLive)) return
  const [last, rights] = await Promise.all([
    lastPublication(chain, label).catch(withoutFault),
    readRights(chain, label),
  ])
  const who = last === undefined ? 'somebody' : printableText(rights.nameOf(last.by))
  const state = live ? `shows version ${versionId(live)}` : (followsText(contenthash) ?? 'is offline')
  const what = `${who} has changed ${label} since, and it ${state} now`
  if (await ask?.({ kind: 'consent', details: [`${what}.`], text: 'Undo that change too?' })) return
  throw new Fault('input/declined', what, {
    meaning: 'Nothing was changed.',
    hint: `See \`inxt history ${label}\`. To undo that change too, run the command without --if-live.`,
  })
}
