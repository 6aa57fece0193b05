package io.claviger.server.cluster.raft;

import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.error.RaftError;

/** The reason why JRaft's copier has delivered no snapshot. */
enum SnapshotDownloadFailure {
    /** The leader cannot read its snapshot. */
    LEADER_DISK,
    /** This node cannot store the snapshot. */
    OWN_DISK,
    /** This node has cancelled the download. */
    CANCELLED,
    /** Any other reason, such as a broken connection. */
    INTERRUPTED;

    /**
     * Classifies the status of a copier. JRaft uses EIO for the disks of both nodes, so only its message distinguishes
     * them.
     */
    static SnapshotDownloadFailure of(Status copier) {
        if (String.valueOf(copier.getErrorMsg()).startsWith("Fail to read")) {
            return LEADER_DISK;
        }
        if (copier.isOk() || copier.getRaftError() == RaftError.EIO) {
            return OWN_DISK;
        }
        return copier.getRaftError() == RaftError.ECANCELED ? CANCELLED : INTERRUPTED;
    }
}
