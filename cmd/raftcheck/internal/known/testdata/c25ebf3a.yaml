# The entries that release c25ebf3a offered for five failures. Only the names are edited.
known:
  - name: 'stale read'
    system: 'mock'
    failure: 'stale read'
    evidence: '^([^:]*: )?(stale read|non-monotonic read|version went back|against real time|G-single-realtime|G2-item-realtime|G2-realtime|G1c-realtime|G0-realtime|lost on a node|not gone|too old|wrong old version|out of order|versions out of order|empty|wrong count)( of [^:]*| on \S+)?:'
    until: 2027-01-29
  - name: 'crash'
    system: 'mock'
    failure: 'node crashed: torn log at index #'
    evidence: '^([^:]*: )?(node panicked|node crashed|uncaught exception|node died)( of [^:]*| on \S+)?:'
    until: 2027-01-29
  - name: 'exit'
    system: 'mock'
    failure: 'node crashed'
    evidence: '^node died.*exit code 1,(?s:.*)\S+ +\S+ +\S+ +\S+:\S+:\S+ +\S+ bad term \S+$'
    until: 2027-01-29
  - name: 'outage of writes'
    system: 'mock'
    failure: 'unavailable'
    evidence: '^([^:]*: )?(unavailable)( of [^:]*| on \S+)?:.*no [^or]\S*( or [^or]\S*)* succeeded'
    until: 2027-01-29
  - name: 'total outage'
    system: 'mock'
    failure: 'unavailable'
    evidence: '^([^:]*: )?(unavailable)( of [^:]*| on \S+)?:.*no operation succeeded'
    until: 2027-01-29
