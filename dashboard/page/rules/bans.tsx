// The clients that the limits of a site have banned.

import { useState } from 'preact/hooks'
import { agoText } from '../../../client/operations/duration-text.ts'
import { Pager, Table } from '../controls/layout.tsx'
import { OperationButton } from '../controls/operation-button.tsx'
import { Warnings } from '../controls/states.tsx'
import { countText, timeText } from '../format-text.ts'
import { Expiry } from '../sites/expiry.tsx'
import { ReadCard, useOperation } from '../wallet/use-operation.tsx'

const bansShown = 20

export function Bans({ name }: { readonly name: string }) {
  const reading = useOperation('rule.listBans', { site: name }, { signs: true, isKept: false })
  const [turned, turn] = useState<readonly number[]>([])
  const count = reading.result?.bans.length ?? 0
  const starts = turned.filter(start => start < count)
  const start = starts.at(-1) ?? 0
  const end = start + bansShown
  const tools = (
    <>
      <button type="button" onClick={reading.reload}>
        Refresh
      </button>
      {count > 1 && <Lift name={name} client="all" />}
    </>
  )
  return (
    <ReadCard
      title="Banned clients"
      note="Each edge bans on its own, and forgets its bans when it restarts."
      tools={tools}
      of={reading}
      what="bans"
    >
      {({ bans, unlisted, unanswered }) => (
        <>
          <Warnings texts={unanswered.map(edge => `${edge} did not answer, and may have other bans.`)} />
          <Table
            class="rows rules"
            heads={['Client', 'Banned', 'Ends', 'Actions']}
            empty="No client is banned"
          >
            {bans.slice(start, end).map(({ client, rule, at, untilAt, isPartial, edges }) => (
              <tr key={`${client} ${rule} ${isPartial}`}>
                <td>
                  <div class="source">
                    <b>{client}</b>
                  </div>
                  <small class="source" title={edges.join(', ')}>
                    Rule <code>{rule}</code>, at {countText(edges.length, 'edge')}
                    {isPartial && ', only for cross-site requests and plain HTTP'}
                  </small>
                </td>
                <td title={timeText(at)}>{agoText(at)}</td>
                <td>
                  <Expiry at={untilAt} />
                </td>
                <td class="actions">
                  <Lift name={name} client={client} />
                </td>
              </tr>
            ))}
          </Table>
          <Pager starts={starts} next={end < count ? end : null} turn={turn} />
          {unlisted > 0 && <p class="soft">The list leaves out {countText(unlisted, 'older ban')}.</p>}
        </>
      )}
    </ReadCard>
  )
}

function Lift({ name, client }: { readonly name: string; readonly client: string }) {
  return (
    <OperationButton
      needs="manage"
      label={client === 'all' ? 'Lift all' : 'Lift'}
      title={client === 'all' ? `Lift all bans of ${name}` : `Lift the ban of ${client}`}
      operation="rule.liftBans"
      input={() => ({ site: name, client })}
      command={() => ({ command: 'rule unban', arguments: [name, client], options: {} })}
      done={({ bans, unlisted }) => `Lifted ${countText(bans.length + unlisted, 'ban')}.`}
    >
      <p>A client that exceeds the limit again gets a new ban.</p>
    </OperationButton>
  )
}
