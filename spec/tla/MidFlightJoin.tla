---------------------------- MODULE MidFlightJoin ----------------------------
(* A newcomer joins a swarm among losses, crashes and a lying server.

   The table is that of protocol.md 9 and of core/swarm/join.c; a test compares
   them. The world around it is that of MidFlightJoin.pml and of
   tests/model/join_world.c. protocol.md 9.1 says what was checked by which tool.

   The newcomer has two contacts in turn, one honest and one lying. Its link to
   the honest one is a bounded set of datagrams for each direction: they come in
   any order, some come twice, and in each direction at most Losses are lost in
   a row. The liar answers with what it likes, replays old answers, forges
   slots, and omits by saying nothing. *)
EXTENDS Naturals, FiniteSets

CONSTANTS
    Losses,     \* in a row, in each direction of the honest link
    Accidents,  \* a run: crashes; also all peers lost, nobody seems to speak
    Hasty,      \* a run: timeouts while an answer is under way
    Contrary    \* liars show always another digest, not the one that suits

VARIABLES
    w,                  \* the newcomer, and what is under way
    lostUp, lostDown,   \* in a row: one counter for each direction
    accidents, hasty,   \* left in this run
    copies, lies        \* left until time passes

vars == <<w, lostUp, lostDown, accidents, hasty, copies, lies>>

------------------------------------------------------------------------------
(* The machine: state, event, next state, actions. *)

States == {"OFFLINE", "JOINING", "RECEIVING_SUMMARY", "VERIFYING", "SYNCED",
           "BANNED", "FOUNDING"}

Events == {"START", "TIMEOUT", "SUMMARY", "STRANGE", "COMPUTED", "CONFIRMED",
           "CONTRADICTED", "LOST", "EVICTED", "NOBODY"}

Table == {
    <<"OFFLINE", "START", "JOINING", {"ASK"}>>,
    <<"OFFLINE", "EVICTED", "BANNED", {"HUSH"}>>,
    <<"JOINING", "TIMEOUT", "JOINING", {"ASK"}>>,
    <<"JOINING", "SUMMARY", "RECEIVING_SUMMARY", {"PULL", "ADOPT"}>>,
    <<"JOINING", "COMPUTED", "VERIFYING", {"DROP"}>>,
    <<"JOINING", "NOBODY", "FOUNDING", {"ANNOUNCE", "DROP"}>>,
    <<"JOINING", "LOST", "OFFLINE", {"HUSH"}>>,
    <<"JOINING", "EVICTED", "BANNED", {"HUSH"}>>,
    <<"RECEIVING_SUMMARY", "TIMEOUT", "RECEIVING_SUMMARY", {"ASK", "PULL"}>>,
    <<"RECEIVING_SUMMARY", "SUMMARY", "RECEIVING_SUMMARY", {"PULL", "ADOPT"}>>,
    <<"RECEIVING_SUMMARY", "COMPUTED", "VERIFYING", {"DROP"}>>,
    <<"RECEIVING_SUMMARY", "NOBODY", "FOUNDING", {"ANNOUNCE", "DROP"}>>,
    <<"RECEIVING_SUMMARY", "LOST", "OFFLINE", {"HUSH"}>>,
    <<"RECEIVING_SUMMARY", "EVICTED", "BANNED", {"HUSH"}>>,
    <<"VERIFYING", "TIMEOUT", "VERIFYING", {"PULL"}>>,
    <<"VERIFYING", "CONFIRMED", "SYNCED", {"ANNOUNCE"}>>,
    <<"VERIFYING", "CONTRADICTED", "VERIFYING", {"PULL"}>>,
    <<"VERIFYING", "NOBODY", "FOUNDING", {"ANNOUNCE"}>>,
    <<"VERIFYING", "EVICTED", "BANNED", {"HUSH"}>>,
    <<"SYNCED", "CONTRADICTED", "VERIFYING", {"PULL"}>>,
    <<"SYNCED", "NOBODY", "FOUNDING", {}>>,
    <<"SYNCED", "EVICTED", "BANNED", {"HUSH"}>>,
    <<"FOUNDING", "TIMEOUT", "FOUNDING", {"PULL"}>>,
    <<"FOUNDING", "COMPUTED", "VERIFYING", {}>>,
    <<"FOUNDING", "EVICTED", "BANNED", {"HUSH"}>>
}

(* Any other pair changes nothing, nor does an answer when no nonce is out. *)
Row(n, event) ==
    IF (event = "SUMMARY" /\ ~n.asked) \/
       (\A r \in Table : r[1] # n.state \/ r[2] # event)
    THEN <<n.state, event, n.state, {}>>
    ELSE CHOOSE r \in Table : r[1] = n.state /\ r[2] = event

Meets(actions, others) == actions \cap others # {}

(* TLC passes arguments unevaluated and evaluates them again at each use, which
   takes exponential time in the nested calls below. Each operator F therefore
   binds its arguments to their values, as the elements of one-element sets,
   and leaves the work to FOf. *)
The(set) == CHOOSE x \in set : TRUE

------------------------------------------------------------------------------
(* The window. Items are what a datagram brings: slots of honest authors, two
   in A and one in B, of the liars L and X, and the evidence E against X, which
   drops X from the merge. F is a forged slot. *)

Items == <<"A", "B", "L", "X", "E">>
All == {"A", "B", "L", "X", "E"}

Honest(held) == (IF "A" \in held THEN 2 ELSE 0) +
                (IF "B" \in held THEN 1 ELSE 0)
Liars(held) == (IF "L" \in held THEN 1 ELSE 0) +
               (IF "X" \in held /\ "E" \notin held THEN 1 ELSE 0)

(* It computes the state that the honest members hold. *)
Whole(held) == held \cup {"X"} = All

HasState(held) == Honest(held) + Liars(held) >= 2

(* More than half of the authors that it holds show its digest. *)
Majority(held) ==
    /\ HasState(held)
    /\ 2 * ((IF Whole(held) THEN Honest(held) ELSE 0) +
            (IF Contrary THEN 0 ELSE Liars(held))) > Honest(held) + Liars(held)

------------------------------------------------------------------------------
(* The newcomer. A datagram carries a nonce: none, the newest, or an old one;
   a fresh nonce makes all others old. *)

Age(set) == {IF m.nonce = "new" THEN [m EXCEPT !.nonce = "old"] ELSE m :
             m \in set}

(* Asks the next contact. *)
RequestOf(n, actions) ==
    LET asks == "ASK" \in actions
        message == [nonce |-> IF asks THEN "new" ELSE "none",
                    pull |-> "PULL" \in actions]
        up == IF asks THEN Age(n.up) ELSE n.up
    IN  [n EXCEPT !.up = IF n.liarNext THEN up ELSE up \cup {message},
                  !.down = IF asks THEN Age(n.down) ELSE n.down,
                  !.liarAsked = IF asks THEN n.liarNext ELSE n.liarAsked,
                  !.liarNext = ~n.liarNext]

Request(n0, actions0) ==
    The({RequestOf(n, actions) : n \in {n0}, actions \in {actions0}})

(* The machine takes an event, and the node does what it says. *)
TakeOf(n, event) ==
    LET row == Row(n, event)
        does == row[4]
        next == [n EXCEPT
            !.state = row[3],
            !.asked = (n.asked \/ "ASK" \in does) /\
                      ~Meets(does, {"ADOPT", "DROP", "HUSH"}),
            !.provisional = (n.provisional \/ "ADOPT" \in does) /\
                            "DROP" \notin does,
            !.maySpeak = (n.maySpeak \/ "ANNOUNCE" \in does) /\
                         "HUSH" \notin does,
            !.told = (n.told \/ "ADOPT" \in does) /\ "DROP" \notin does]
    IN  IF Meets(does, {"ASK", "PULL"}) THEN Request(next, does) ELSE next

Take(n0, event0) == The({TakeOf(n, event) : n \in {n0}, event \in {event0}})

(* After news, and when a round has passed, it computes its state anew. *)
EvaluateOf(n) ==
    IF n.state = "OFFLINE" THEN n
    ELSE Take(IF HasState(n.held) THEN Take(n, "COMPUTED") ELSE n,
              IF Majority(n.held) THEN "CONFIRMED" ELSE "CONTRADICTED")

Evaluate(n0) == The({EvaluateOf(n) : n \in {n0}})

(* An answer to an old nonce is a stranger's; a forged slot is dropped. *)
ReceiveOf(n, m) ==
    LET event == IF m.nonce = "new" THEN "SUMMARY" ELSE "STRANGE"
        adopts == m.nonce # "none" /\ "ADOPT" \in Row(n, event)[4]
        heard == IF m.nonce = "none" THEN n ELSE Take(n, event)
        noted == [heard EXCEPT !.stale = n.stale \/
                                         (adopts /\ m.nonce = "old")]
        news == ({m.item} \cap All) \ n.held
    IN  IF n.state = "OFFLINE" THEN n
        ELSE IF news = {} THEN noted
        ELSE Evaluate([noted EXCEPT !.held = noted.held \cup news])

Receive(n0, m0) == The({ReceiveOf(n, m) : n \in {n0}, m \in {m0}})

------------------------------------------------------------------------------
(* The honest contact. *)

FirstMissing(held) ==
    LET i == CHOOSE k \in 1..5 : /\ Items[k] \notin held
                                 /\ \A j \in 1..(k - 1) : Items[j] \in held
    IN  Items[i]

AnswerOf(n, m) ==
    LET item == IF m.pull /\ n.held # All THEN FirstMissing(n.held) ELSE "none"
        answer == [nonce |-> m.nonce, item |-> item]
    IN  IF m.nonce = "none" /\ item = "none" THEN n
        ELSE [n EXCEPT !.down = n.down \cup {answer}]

Answer(n0, m0) == The({AnswerOf(n, m) : n \in {n0}, m \in {m0}})

------------------------------------------------------------------------------
(* What can happen. *)

Init ==
    /\ w = [state |-> "OFFLINE", asked |-> FALSE, provisional |-> FALSE,
            maySpeak |-> FALSE, told |-> FALSE, stale |-> FALSE, held |-> {},
            up |-> {}, down |-> {}, liarNext |-> FALSE, liarAsked |-> FALSE]
    /\ lostUp = 0
    /\ lostDown = 0
    /\ accidents = Accidents
    /\ hasty = Hasty
    /\ copies = 0
    /\ lies = 0

(* A request is lost, or arrives, or arrives and comes again. *)
Up == \E m \in w.up :
    /\ \/ /\ lostUp < Losses
          /\ lostUp' = lostUp + 1
          /\ w' = [w EXCEPT !.up = w.up \ {m}]
          /\ copies' = copies
       \/ /\ lostUp' = 0
          /\ w' = Answer([w EXCEPT !.up = w.up \ {m}], m)
          /\ copies' = copies
       \/ /\ copies > 0
          /\ copies' = copies - 1
          /\ lostUp' = 0
          /\ w' = Answer(w, m)
    /\ UNCHANGED <<lostDown, accidents, hasty, lies>>

(* So does an answer. *)
Down == \E m \in w.down :
    /\ \/ /\ lostDown < Losses
          /\ lostDown' = lostDown + 1
          /\ w' = [w EXCEPT !.down = w.down \ {m}]
          /\ copies' = copies
       \/ /\ lostDown' = 0
          /\ w' = Receive([w EXCEPT !.down = w.down \ {m}], m)
          /\ copies' = copies
       \/ /\ copies > 0
          /\ copies' = copies - 1
          /\ lostDown' = 0
          /\ w' = Receive(w, m)
    /\ UNCHANGED <<lostUp, accidents, hasty, lies>>

(* The liar replays, answers if it was asked, sends a slot or forges one. *)
Liar ==
    /\ lies > 0
    /\ w.state # "OFFLINE"
    /\ lies' = lies - 1
    /\ \/ w' = Receive(w, [nonce |-> "old", item |-> "none"])
       \/ /\ w.liarAsked
          /\ w' = Receive(w, [nonce |-> "new", item |-> "none"])
       \/ \E item \in All \cup {"F"} :
              w' = Receive(w, [nonce |-> "none", item |-> item])
    /\ UNCHANGED <<lostUp, lostDown, accidents, hasty, copies>>

(* A timeout is longer than an answer takes, but for Hasty ones. Gossip goes on
   when the newcomer is SYNCED. *)
Time ==
    LET quiet == w.up = {} /\ w.down = {}
    IN  /\ quiet \/ hasty > 0
        /\ hasty' = IF quiet THEN hasty ELSE hasty - 1
        /\ copies' = 1
        /\ lies' = 1
        /\ w' = Evaluate(IF w.state = "SYNCED" THEN Request(w, {"PULL"})
                         ELSE IF w.state = "OFFLINE" THEN Take(w, "START")
                         ELSE Take(w, "TIMEOUT"))
        /\ UNCHANGED <<lostUp, lostDown, accidents>>

Accident ==
    /\ accidents > 0
    /\ w.state # "OFFLINE"
    /\ accidents' = accidents - 1
    /\ \/ w' = [w EXCEPT !.state = "OFFLINE", !.asked = FALSE,
                         !.provisional = FALSE, !.maySpeak = FALSE,
                         !.told = FALSE, !.held = {}]
       \/ w' = Take(w, "LOST")
       \/ /\ ~HasState(w.held)
          /\ w' = Take(w, "NOBODY")
    /\ UNCHANGED <<lostUp, lostDown, hasty, copies, lies>>

Next == Up \/ Down \/ Liar \/ Time \/ Accident

(* Fairness is stated for each direction: what is under way is lost or arrives,
   and Losses bounds what is lost in a row in that direction alone. With one
   counter for both, a network that delivers each request could lose every
   answer. *)
Fairness == WF_vars(Up) /\ WF_vars(Down) /\ WF_vars(Time)

Spec == Init /\ [][Next]_vars /\ Fairness

------------------------------------------------------------------------------
(* Safety. *)

HoldsNoForgedSlot == "F" \notin w.held
NeverSaysWhatItWasTold == ~(w.maySpeak /\ (w.told \/ w.provisional))
NeverTakesAnOldAnswer == ~w.stale
SyncedOnlyOnMajority == w.state = "SYNCED" => Majority(w.held)
MembersSpeak ==
    /\ w.state = "SYNCED" => w.maySpeak
    /\ w.state = "OFFLINE" => ~w.maySpeak

(* Only who crashed or was evicted falls silent. *)
NobodyIsSilenced ==
    [][w.maySpeak /\ ~w'.maySpeak =>
           w'.state = "BANNED" \/ (accidents' < accidents /\ w'.held = {})]_vars

(* Liveness: one honest contact is enough, from wherever the run has come. *)
Joins == []<>(w.state = "SYNCED" /\ Whole(w.held))

==============================================================================
