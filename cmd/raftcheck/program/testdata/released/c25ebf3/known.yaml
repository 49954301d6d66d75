known:
  - name: 'stale read'
    system: 'fake'
    failure: 'stale read'
    evidence: '^([^:]*: )?(stale read|non-monotonic read|version went back|against real time|G-single-realtime|G2-item-realtime|G2-realtime|G1c-realtime|G0-realtime|lost on a node|not gone|too old|wrong old version|out of order|versions out of order|empty|wrong count)( of [^:]*| on \S+)?:'
    until: 2999-01-01

