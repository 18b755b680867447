import { testView } from './view.helper.ts'

testView('3.3')
