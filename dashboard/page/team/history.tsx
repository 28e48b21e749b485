// Who changed what in a private network, and what went wrong, the newest first.

import { useState } from 'preact/hooks'
import { timelineOf } from '../../../client/team/timeline.ts'
import { submitting } from '../controls/fields.tsx'
import { Heading, Table } from '../controls/layout.tsx'
import { Difference } from '../controls/lists.tsx'
import { Warnings } from '../controls/states.tsx'
import { countText, timeText, versionText } from '../format-text.ts'
import { Read, useOperation } from '../wallet/use-operation.tsx'

const step = 50
const limitMax = 1000
const linesMax = 6

/** The other pages name a version by the end of its CID. */
const shortened = (what: string): string => what.replace(/\bb[a-z2-7]{45,}$/, versionText)

export function History() {
  const [{ subject, limit }, setView] = useState({ subject: '', limit: step })
  const history = useOperation('member.history', { subject: subject || undefined, limit }, { signs: true })
  const changes = history.result ? timelineOf(history.result, timeText).slice(0, limit) : []
  const label = 'Site, domain, member, device'
  return (
    <>
      <Heading
        title="History"
        note="Problems, and changes of members, keys, versions, domains and records. A site also lists its secrets."
      >
        <form
          onSubmit={submitting(values => setView({ subject: values['subject']?.trim() ?? '', limit: step }))}
        >
          <input type="search" name="subject" size={26} aria-label={label} placeholder={label} />
          <button type="submit">Filter</button>
        </form>
      </Heading>
      <section aria-label="Changes">
        <Read of={history} what="changes">
          {({ gaps }) => (
            <>
              <Warnings texts={gaps} />
              <Table class="rows" heads={['Time', 'Who', 'Change']} empty="Nothing was changed">
                {changes.map(({ at, by, device, what, invitation, difference = [] }, i) => (
                  <tr key={i}>
                    <td class="day soft">{timeText(at)}</td>
                    <td>
                      <b>
                        <bdi>{by}</bdi>
                      </b>
                      {device && (
                        <small>
                          {' '}
                          on <bdi>{device.name}</bdi> (device {device.id})
                        </small>
                      )}
                    </td>
                    <td class="breaks" title={what}>
                      {shortened(what)}
                      {invitation && ` with the invitation ${invitation}`}
                      {difference.length > 0 && <Difference lines={difference.slice(0, linesMax)} />}
                      {difference.length > linesMax && (
                        <small>and {countText(difference.length - linesMax, 'more line')}</small>
                      )}
                    </td>
                  </tr>
                ))}
              </Table>
              {changes.length === limit && limit < limitMax && (
                <button
                  type="button"
                  onClick={() => setView({ subject, limit: Math.min(limitMax, 4 * limit) })}
                >
                  Show earlier changes
                </button>
              )}
            </>
          )}
        </Read>
      </section>
    </>
  )
}
