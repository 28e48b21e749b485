// Settings of payments for the edge.

import type { SettingDefinition } from '../../config/setting-definition.ts'

const price = '(gb|gb-month|million-requests|cpu-hour)=\\d{1,9}(\\.\\d{1,18})?'

export const settings = {
  'payments.prices': {
    default: '',
    unit: 'list',
    pattern: new RegExp(`^$|^${price}(,${price})*$`),
    expected: 'prices in INXT such as gb=0.01,gb-month=0.02,million-requests=0.3,cpu-hour=0.05, or empty',
    description: 'Prices that sites pay for sent and stored data, requests, and CPU time.',
    advice: 'Empty means free. Sites of the owner of the edge are always free (docs/features/payments.md).',
  },
  'payments.credit': {
    default: '',
    unit: 'label',
    pattern: /^$|^\d{1,9}(\.\d{1,18})?$/,
    expected: 'an amount in INXT such as 0.01, or empty',
    description:
      'Usage that an owner may leave unpaid in a week before the edge refuses their sites. Empty means no limit.',
    advice: 'DNS lists this edge for a refused site only if no other edge serves it.',
  },
  'payments.inxtPerEth': {
    default: 300,
    unit: 'INXT',
    min: 0,
    max: 1_000_000_000,
    description:
      'Value of one ETH, by which the edge decides whether its earnings are worth the gas to collect them.',
    advice: 'Keep it near the market price. With 0, only `inxt earnings claim` collects.',
  },
} as const satisfies Record<string, SettingDefinition>
