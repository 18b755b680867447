import { expect, it } from 'vitest'
import { withSelection } from '../../../base/system/selection.ts'
import { keyItems } from './key-items.ts'

it("tells the user to fill dev with -e dev after a chart's variable moved to prod", () => {
  const hub = { entries: [], projects: [], environments: new Map([['dev'], ['prod']]) }
  const planned = {
    packaging: { file: 'plenum-values.yaml' },
    hub: { hub, environment: 'prod' },
    survey: { early: { hub } },
    env: { moves: [{ name: 'API_KEY', isListed: false }] },
    opened: { selection: { entries: [] } },
  }
  const items = withSelection({ environment: 'prod' }, () => [...keyItems(planned)])
  expect(items.flatMap(([, , , ...commands]) => commands)).toEqual(['plenum set NAME -e dev'])
})
