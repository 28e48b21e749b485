// The rules of a site, those of its live `_proxy.json`, and who changed them.

import { useState } from 'preact/hooks'
import { agoText } from '../../../client/operations/duration-text.ts'
import type { RuleTexts } from '../../../client/rules/describe-rule.ts'
import type { ListedRule, SiteRules } from '../../../client/rules/site-rules.ts'
import { Check } from '../controls/fields.tsx'
import { Card, Pager, Table } from '../controls/layout.tsx'
import { OperationButton } from '../controls/operation-button.tsx'
import { Empty, Warnings } from '../controls/states.tsx'
import { countText, timeText } from '../format-text.ts'
import { Expiry } from '../sites/expiry.tsx'
import type { SiteProps } from '../sites/site-state.tsx'
import { skipTrialField, skipTrialInput, skipTrialOption } from '../sites/skip-trial.ts'
import { CountrySource } from '../usage/country-source.tsx'
import { ReadCard, useOperation } from '../wallet/use-operation.tsx'
import { AddRule } from './add-rule.tsx'
import { Bans } from './bans.tsx'

const changesShown = 10

export function Rules({ site: { name } }: SiteProps) {
  const reading = useOperation('rule.list', { site: name }, { signs: true, isKept: false })
  const { fileRules = [], history = [] } = reading.result ?? {}
  const banning = reading.result?.rules.filter(({ rule }) => rule.action === 'limit' && rule.banS) ?? []
  const empty = (
    <Empty title="No active rules">
      <p>Block visitors, ask for a password, limit a rate or show a maintenance page.</p>
    </Empty>
  )
  return (
    <>
      <ReadCard
        title="Rules"
        note="They apply to all versions and previews. Publications and rollbacks leave them as they are."
        tools={<AddRule name={name} />}
        of={reading}
        what="rules"
      >
        {({ rules, unanswered }) => (
          <>
            <Warnings texts={unanswered.map(edge => `${edge} did not answer, and may have other rules.`)} />
            <Table
              class="rows rules"
              heads={['Rule', 'Added', 'Expires', 'Actions']}
              empty={fileRules.length > 0 ? 'The site has only the rules of _proxy.json' : empty}
            >
              {rules.map(listed => (
                <Row key={listed.id} name={name} listed={listed} />
              ))}
            </Table>
            {[...rules, ...fileRules].some(({ when }) => /\bcountry [A-Z]{2}/.test(when)) && (
              <CountrySource />
            )}
          </>
        )}
      </ReadCard>
      {banning.length > 0 && <Bans key={banning.map(({ id }) => id).join()} name={name} />}
      {fileRules.length > 0 && (
        <Card
          class="wide"
          title="Rules of _proxy.json"
          note="They belong to the live version. To change them, publish that file again."
        >
          <Table heads={['Rule']}>
            {fileRules.map((texts, i) => (
              <tr key={i}>
                <td>
                  <RuleText {...texts} />
                </td>
              </tr>
            ))}
          </Table>
        </Card>
      )}
      {history.length > 0 && <History history={history} />}
    </>
  )
}

function RuleText({ effect, when }: RuleTexts) {
  return (
    <div class="source">
      <b>{effect.replace(/^./, first => first.toUpperCase())}</b>: {when}
    </div>
  )
}

function Row({ name, listed }: { readonly name: string; readonly listed: ListedRule }) {
  const { id, rule, at, by } = listed
  return (
    <tr>
      <td>
        <RuleText {...listed} />
        <small class="source">
          <code>{id}</code> <bdi>{rule.note}</bdi>
        </small>
      </td>
      <td title={timeText(at)}>
        {agoText(at)} <small class="source">{by}</small>
      </td>
      <td>
        {rule.expiresAt === undefined ? (
          <span class="soft optional">Never</span>
        ) : (
          <Expiry at={rule.expiresAt} />
        )}
      </td>
      <td class="actions">
        <OperationButton
          needs="manage"
          label="Remove"
          title={`Remove the rule ${id}`}
          isDangerous
          operation="rule.remove"
          input={values => ({ site: name, id, ...skipTrialInput(values) })}
          command={values => ({
            command: 'rule remove',
            arguments: [name, id],
            options: skipTrialOption(values),
          })}
          done={({ edges }) => `The rule was removed from ${countText(edges.length, 'edge')}.`}
        >
          <RuleText {...listed} />
          <Check {...skipTrialField} />
        </OperationButton>
      </td>
    </tr>
  )
}

function History({ history }: Pick<SiteRules, 'history'>) {
  const [starts, turn] = useState<readonly number[]>([])
  const start = starts.at(-1) ?? 0
  const end = start + changesShown
  return (
    <Card class="wide" title="Changes">
      <Table class="rows" heads={['Time', 'Change']}>
        {history.slice(start, end).map(({ at, by, what }) => (
          <tr key={`${at} ${what}`}>
            <td class="soft time">{timeText(at)}</td>
            <td class="source fills">
              <b>{by}</b> {what}
            </td>
          </tr>
        ))}
      </Table>
      <Pager starts={starts} next={end < history.length ? end : null} turn={turn} />
    </Card>
  )
}
